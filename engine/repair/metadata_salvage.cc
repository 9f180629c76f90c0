// SPDX-License-Identifier: Apache-2.0
#include "engine/repair/metadata_salvage.h"

#include <rocksdb/db.h>

#include <algorithm>
#include <cerrno>

#include "engine/base/descriptor.h"
#include "engine/base/rocks_status.h"
#include "engine/files/manifest_scan.h"
#include "engine/files/numbered_files.h"
#include "engine/files/wal_scan.h"
#include "engine/metadata/rocks_metadata_log.h"
#include "engine/repair/table_scan.h"
#include "engine/rocks/rocks_logger.h"
#include "engine/rocks/rocks_options.h"

namespace gneiss::engine {

Result<bool> MetadataSalvage::Check() {
  GNEISS_ASSIGN_OR_RETURN(logs_, CheckLogFiles(source_));
  if (logs_.of_manifest.empty()) {
    GNEISS_ASSIGN_OR_RETURN(const ManifestScan manifest, ScanManifests(source_));
    for (const auto& [name, table] : manifest.tables) {
      if (!table.family.empty()) tables_.push_back(source_ / name);
    }
  } else {
    GNEISS_ASSIGN_OR_RETURN(tables_, ListNumberedFiles(source_, ".sst"));
  }
  for (const std::filesystem::path& table : tables_) {
    std::error_code error;
    if (std::filesystem::exists(table, error) && !Descriptor(table, O_RDONLY).ok())
      return FromSystem({errno, std::generic_category()}, "open " + table.string());
    TableScan scan = CheckTable(table);
    if (scan.imported) scan.damage = "another file has taken its name";
    if (!scan.damage.empty()) damaged_.push_back({table.filename(), "", scan.damage});
  }
  lacks_table_ = !damaged_.empty();
  for (const auto* found : {&logs_.of_wal, &logs_.of_manifest}) {
    for (const LogCheck::Damage& damage : *found)
      damaged_.push_back({damage.file, "", damage.what});
  }
  return !damaged_.empty();
}

std::string MetadataSalvage::DamageText() const {
  return (source_ / damaged_.front().name).string() + " is damaged: " + damaged_.front().damage;
}

Status MetadataSalvage::Build(RepairReport& report, bool accepts_loss) const {
  const std::string use_backup =
      ". The metadata cannot be repaired: restore the file, or start on a snapshot (gneiss "
      "--data_dir=SNAPSHOT) or from a bucket (gneiss --restore).";
  if (lacks_table_) return Fail(Errc::kCorrupt, DamageText() + use_backup);
  if (!accepts_loss && !std::ranges::all_of(logs_.of_wal, &LogCheck::Damage::may_be_power_cut)) {
    return Fail(Errc::kCorrupt,
                DamageText() +
                    ". Topics, configs or ACLs may be outdated: restore the file, start "
                    "on a snapshot, or run gneiss repair to go on with what is left.");
  }
  report.files = damaged_;
  Status built = Copy();
  if (built) built = Verify();
  if (built || built.error().code != Errc::kCorrupt) return built;
  return Fail(Errc::kCorrupt, DamageText() + "; " + built.error().detail + use_backup);
}

Status MetadataSalvage::Copy() const {
  for (const std::filesystem::path& table : tables_) {
    std::error_code error;
    std::filesystem::create_hard_link(table, target_ / table.filename(), error);
    if (error) return FromSystem(error, "link " + table.string());
  }
  if (!tables_.empty()) {
    rocksdb::Options options = MetadataOptions();
    options.info_log = std::make_shared<RocksLogger>("repair");
    GNEISS_RETURN_IF_ERROR(FromRocks(rocksdb::RepairDB(target_, options), "collect the SSTs"));
  }
  GNEISS_ASSIGN_OR_RETURN(const auto log, RocksMetadataLog::Open(target_));
  const auto replay = [&log](std::string_view record) {
    rocksdb::WriteBatch batch{std::string(record)};
    return log->Write(batch, "replay the WAL", /*sync=*/false);
  };
  // An obsolete one does no harm, since all later ones follow.
  for (const std::filesystem::path& wal : logs_.OwnWals(source_))
    GNEISS_RETURN_IF_ERROR(ScanWal(wal, replay));
  return FromRocks(log->db().Flush(FlushAtOnce()), "flush the repaired metadata");
}

Status MetadataSalvage::Verify() const {
  GNEISS_ASSIGN_OR_RETURN(const auto log, RocksMetadataLog::Open(target_));
  if (log->log_end() == Offset(0) || !log->GetProperty("cluster.id"))
    return Fail(Errc::kCorrupt, "the cluster id or all records are lost");
  return log->Replay([](Offset, auto) { return Status(); });
}

}  // namespace gneiss::engine
