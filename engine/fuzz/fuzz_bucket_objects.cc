// SPDX-License-Identifier: Apache-2.0
// Each input is read as every kind of object that a bucket has.
#include <glog/logging.h>
#include <string>
#include <string_view>

#include "engine/format/value_codec.h"
#include "engine/tier/broker_reports.h"
#include "engine/tier/object_format.h"
#include "protocol/base/crc32c.h"

namespace gneiss::engine::tier {
namespace {

// So that a mutation gets past the checksum.
std::string Resealed(std::string_view bytes, std::size_t from = 0) {
  if (bytes.size() < from + 4) return std::string(bytes);
  std::string sealed(bytes.substr(0, bytes.size() - 4));
  format::Put(sealed, Crc32c(AsBytes(sealed).subspan(from)));
  return sealed;
}

void FuzzObject(std::string_view bytes, const Uuid& nonce) {
  RemoteObject object{.nonce = nonce};
  Manifest manifest;
  if (!RecoverObject(bytes, object, manifest.epochs)) return;
  manifest.objects = {object};
  CHECK(DecodeManifest(EncodeManifest(manifest)).value() == manifest);
}

// The input as each property of an object whose checksums are right.
void FuzzProperties(std::string_view bytes) {
  for (const char* const name : {"gneiss.blocks", "gneiss.aborted"}) {
    std::string blocks;
    format::Put(blocks, std::int64_t{1});
    format::Put(blocks, static_cast<std::uint32_t>(bytes.size()));
    format::Put(blocks, kNoTimestamp);
    sst::TableFacts facts{};
    facts.collected = {{"gneiss.nonce", Uuid().ToString()},
                       {"gneiss.blocks", blocks},
                       {"gneiss.aborted", format::NewValue()}};
    facts.collected[name] = bytes;
    const std::vector<sst::DataBlock> index{
        {.handle = {0, 1}, .last_key = format::EncodeBatchKey(Offset(0))}};
    FuzzObject(std::string(bytes) + sst::TableEnd(index, bytes.size(), facts), Uuid());
  }
  std::ignore = format::DecodeProducers(bytes);
}

void FuzzBucketObject(std::string_view bytes) {
  PartitionBackup backup{.tp = {"t", PartitionId(0)}};
  if (auto manifest = DecodeManifest(Resealed(bytes))) {
    manifest->Describe(backup);
    manifest->DropBelow(manifest->log_start + (manifest->end() - manifest->log_start) / 2);
    CHECK(DecodeManifest(EncodeManifest(*manifest)).value() == *manifest);
  }
  if (const auto catalog = DecodeCatalog(Resealed(bytes, kCatalogHeadBytes)))
    CHECK(DecodeCatalog(EncodeCatalog(*catalog)).value().content == catalog->content);
  if (const auto note = DecodeDeletionNote(Resealed(bytes)))
    CHECK(DecodeDeletionNote(EncodeDeletionNote(*note)).value() == *note);
  if (const auto report = DecodeBrokerReport(Resealed(bytes)))
    ApplyReports({{"", *report}}, backup);
  if (auto properties = sst::ReadProperties(bytes, 0))
    FuzzObject(bytes, Uuid::Parse((*properties)["gneiss.nonce"]).value_or(Uuid()));
  std::ignore = ParseObjectKey("", bytes);
  FuzzProperties(bytes);
}

}  // namespace
}  // namespace gneiss::engine::tier

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  gneiss::engine::tier::FuzzBucketObject({reinterpret_cast<const char*>(data), size});
  return 0;
}
