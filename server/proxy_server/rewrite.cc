// SPDX-License-Identifier: Apache-2.0
#include "server/proxy_server/rewrite.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "protocol/error_codes.h"
#include "protocol/wire/reader.h"
#include "protocol/wire/writer.h"
#include "server/base/text.h"

namespace gneiss::server::proxy {
namespace {

using Bytes = std::span<const std::byte>;
using wire::Form;

// Copies its input, but for the ranges that are replaced.
class Editor {
 public:
  explicit Editor(Bytes input) : input_(input) {}

  // Returns where to write the replacement. REQUIRES: the ranges rise.
  wire::Writer& Replace(std::size_t begin, std::size_t end) {
    out_.WriteRaw(input_.first(begin).subspan(std::exchange(done_, end)));
    return out_;
  }
  Result<NewHead> Finish() {
    GNEISS_RETURN_IF_ERROR(out_.status());
    return NewHead{out_.TakeString(), done_};
  }

 private:
  const Bytes input_;
  std::size_t done_ = 0;
  wire::Writer out_;
};

// Negative for a null array.
std::int64_t ReadElementCount(wire::Reader& in, Form form) {
  return form == Form::kCompact ? std::int64_t{in.ReadUnsignedVarint()} - 1 : in.ReadInt32();
}

// Calls `read` for the fields of each element.
template <class Read>
void ForEachStruct(wire::Reader& in, Form form, const Read& read) {
  for (std::int64_t left = ReadElementCount(in, form); left > 0 && in.ok(); --left) {
    read();
    if (form == Form::kCompact) in.SkipTags();
  }
}

HostPort AddressOf(std::string_view host, std::int32_t port) {
  return {std::string(host), static_cast<std::uint16_t>(port < 0 || port > UINT16_MAX ? 0 : port)};
}

Result<NewHead> RewriteAddresses(const wire::ScanStep* plan, Form form, Bytes body,
                                 const Advertise& advertise) {
  using enum wire::FieldRole;
  wire::Scanner scanner(plan);
  Editor editor(body);
  BrokerId node(-1);
  wire::Scanner::Field host;
  for (Bytes rest = body;;) {
    const auto outcome = scanner.Next(rest);
    if (outcome == wire::Scanner::Outcome::kEnd) break;
    if (outcome != wire::Scanner::Outcome::kField)
      return Fail(Errc::kMalformed, "its addresses are incomplete");
    const wire::Scanner::Field& field = scanner.field();
    if (field.role == kAfterBrokers) break;
    if (field.role == kNodeId) node = BrokerId(LoadBigEndian<std::int32_t>(field.value.data()));
    if (field.role == kHost) host = field;
    if (field.role != kPort || host.value.empty()) continue;  // empty: no coordinator
    wire::Writer& out = editor.Replace(static_cast<std::size_t>(host.begin - body.data()),
                                       body.size() - rest.size());
    if (field.value.size() == sizeof(std::uint16_t)) {  // a controller, in DescribeQuorum
      out.WriteString(form, advertise(BrokerId(-1), {}).host);
      out.WriteUint16(0);
      continue;
    }
    const HostPort own = advertise(
        node, AddressOf(AsText(host.value), LoadBigEndian<std::int32_t>(field.value.data())));
    out.WriteString(form, own.host);
    out.WriteInt32(own.port);
  }
  return editor.Finish();
}

Result<NewHead> RewriteVersions(Form form, Bytes body) {
  wire::Reader in(body);
  // A refusal is in version 0, and names only ApiVersions itself.
  if (in.ReadInt16() == ToWire(protocol::ErrorCode::kUnsupportedVersion)) return NewHead();
  std::vector<std::string> entries;
  for (std::int64_t left = ReadElementCount(in, form); left > 0 && in.ok(); --left) {
    const std::size_t begin = in.position();
    const RelayedApi* const api = FindRelayedApi(in.ReadInt16());
    const std::int16_t min = in.ReadInt16();
    const std::int16_t max = in.ReadInt16();
    if (form == Form::kCompact) in.SkipTags();
    if (entries.size() > CountedApis().size()) in.Fail("an API is listed twice");
    if (!in.ok() || api == nullptr || min > api->version_max()) continue;
    std::string& entry = entries.emplace_back(AsText(body.first(in.position()).subspan(begin)));
    StoreBigEndian(entry.data() + 2 * sizeof(std::int16_t), std::min(max, api->version_max()));
  }
  GNEISS_RETURN_IF_ERROR(in.status());
  Editor editor(body);
  wire::Writer& out = editor.Replace(sizeof(std::int16_t), in.position());
  out.WriteArray(form, entries, [&](const std::string& entry) { out.WriteRaw(AsBytes(entry)); });
  return editor.Finish();
}

// Settings with addresses are reported as Kafka reports passwords. Version 0 is not in the schema,
// but older brokers serve it.
Result<NewHead> HideAddressConfigs(std::int16_t version, Form form, Bytes body) {
  static constexpr std::string_view kHidden[] = {"advertised.host.name",
                                                 "advertised.listeners",
                                                 "controller.quorum.bootstrap.servers",
                                                 "controller.quorum.voters",
                                                 "host.name",
                                                 "listeners",
                                                 "schema.registry.listeners",
                                                 "upstream.bootstrap.servers",
                                                 "zookeeper.connect"};
  wire::Reader in(body);
  Editor editor(body);
  const auto hide_value = [&] {
    const bool is_hidden = IsAmong(kHidden, in.ReadString(form));
    const std::size_t begin = in.position();
    if (in.ReadNullableString(form).value_or("").empty() || !is_hidden) return false;
    editor.Replace(begin, in.position()).WriteNullableString(form, std::nullopt);
    return true;
  };
  const auto config = [&] {
    const bool is_hidden = hide_value();
    in.ReadRaw(3);  // ReadOnly, ConfigSource, IsSensitive
    if (is_hidden && in.ok()) editor.Replace(in.position() - 1, in.position()).WriteBool(true);
    if (version == 0) return;
    ForEachStruct(in, form, [&] {  // Synonyms
      hide_value();
      in.ReadInt8();
    });
    if (version < 3) return;
    in.ReadInt8();                // ConfigType
    in.ReadNullableString(form);  // Documentation
  };
  if (form == Form::kCompact) in.SkipTags();
  in.ReadInt32();  // ThrottleTimeMs
  ForEachStruct(in, form, [&] {
    in.ReadInt16();  // the error
    in.ReadNullableString(form);
    in.ReadInt8();  // the resource
    in.ReadString(form);
    ForEachStruct(in, form, config);
  });
  GNEISS_RETURN_IF_ERROR(in.status());
  return editor.Finish();
}

struct Tail {
  bool is_tagged;
  std::vector<std::string> endpoints{};  // encoded
  std::map<std::uint32_t, std::string> other_tags{};

  std::string Encode() const {
    wire::Writer out;
    out.WriteArray(Form::kCompact, endpoints,
                   [&](const std::string& one) { out.WriteRaw(AsBytes(one)); });
    auto tags = other_tags;
    if (is_tagged) tags[0] = out.TakeString();
    if (is_tagged && endpoints.empty()) tags.erase(0);
    out.WriteUnsignedVarint(static_cast<std::uint32_t>(tags.size()));
    for (const auto& [tag, bytes] : tags) {
      out.WriteUnsignedVarint(tag);
      out.WriteUnsignedVarint(static_cast<std::uint32_t>(bytes.size()));
      out.WriteRaw(AsBytes(bytes));
    }
    return out.TakeString();
  }
};

constexpr std::uint32_t kTailEntriesMax = 1000;

std::vector<std::string> RewriteEndpoints(wire::Reader& in, Bytes all, const Advertise& advertise) {
  std::vector<std::string> endpoints;
  for (auto left = in.ReadUnsignedVarint(); left > 1; --left) {
    const BrokerId node(in.ReadInt32());
    const std::string host = in.ReadString(Form::kCompact);
    const std::int32_t port = in.ReadInt32();
    const std::size_t rack = in.position();
    in.ReadNullableString(Form::kCompact);
    in.SkipTags();
    if (left > kTailEntriesMax + 1) in.Fail("too many endpoints");
    if (!in.ok()) break;
    const HostPort own = advertise(node, AddressOf(host, port));
    wire::Writer out;
    out.WriteInt32(node.value());
    out.WriteString(Form::kCompact, own.host);
    out.WriteInt32(own.port);
    out.WriteRaw(all.first(in.position()).subspan(rack));
    endpoints.push_back(out.TakeString());
  }
  return endpoints;
}

// None if no padding gives that size: a tagged field takes at least two bytes.
std::optional<std::string> Padded(Tail tail, std::size_t size) {
  constexpr std::uint32_t kPaddingTag = 126;  // Kafka numbers its tags from 0
  if (std::string plain = tail.Encode(); plain.size() >= size)
    return plain.size() == size ? std::optional(std::move(plain)) : std::nullopt;
  // Where the varint of its length grows, one field skips a size, which two reach.
  for (const std::uint32_t tag : {kPaddingTag, kPaddingTag + 1}) {
    std::string& padding = tail.other_tags[tag];
    padding.append(size - std::min(size, tail.Encode().size()), '\0');
    while (!padding.empty() && tail.Encode().size() > size) padding.pop_back();
    if (std::string padded = tail.Encode(); padded.size() == size) return padded;
    padding.clear();
  }
  return std::nullopt;
}

}  // namespace

Result<NewHead> RewriteHead(const RelayedApi& api, std::int16_t version, Bytes body,
                            const Advertise& advertise) {
  const Form form = wire::FormOf(version, api.plans.first_flexible);
  if (api.rewrite == Rewrite::kVersions) return RewriteVersions(form, body);
  if (api.rewrite == Rewrite::kConfigs) return HideAddressConfigs(version, form, body);
  const wire::VersionPlans* const plans = api.plans.Of(version);
  if (plans == nullptr) return Fail(Errc::kMalformed, "its version is unknown");
  return RewriteAddresses(plans->response, form, body, advertise);
}

Result<std::string> RewriteTail(wire::FieldRole at, Bytes tail, TailSize size,
                                const Advertise& advertise) {
  wire::Reader in(tail);
  Tail rewritten{.is_tagged = at == wire::FieldRole::kTaggedEndpoints};
  if (!rewritten.is_tagged) rewritten.endpoints = RewriteEndpoints(in, tail, advertise);
  for (auto left = in.ReadUnsignedVarint(); left > 0 && in.ok(); --left) {
    if (left > kTailEntriesMax) in.Fail("too many tagged fields");
    const wire::Reader::Tag tag = in.OpenTag();
    if (rewritten.is_tagged && tag.id == 0) {
      rewritten.endpoints = RewriteEndpoints(in, tail, advertise);
    } else {
      rewritten.other_tags[tag.id] = AsText(in.ReadRaw(in.remaining()));
    }
    in.CloseTag(tag);
  }
  GNEISS_RETURN_IF_ERROR(in.status());
  if (size == TailSize::kAny) return rewritten.Encode();
  if (auto padded = Padded(rewritten, tail.size())) return std::move(*padded);
  rewritten.endpoints.clear();  // franz-go needs all or none
  if (auto padded = Padded(rewritten, tail.size())) return std::move(*padded);
  return Fail(Errc::kMalformed, "bytes are left after it");
}

}  // namespace gneiss::server::proxy
