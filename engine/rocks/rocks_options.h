// SPDX-License-Identifier: Apache-2.0
#pragma once

#include <rocksdb/options.h>

#include <chrono>
#include <cstddef>
#include <cstdint>

namespace gneiss::engine {

// The budgets of one store: its share of what there is for all.
struct StoreBudget {
  std::size_t memtable_bytes = std::size_t{64} << 20;
  std::size_t wal_bytes = std::size_t{200} << 20;
  std::size_t family_buffer_bytes = std::size_t{16} << 20;  // one partition's memtable
  // The memtables are to last for so long: a flush makes a file for each partition.
  std::chrono::seconds flush_interval{10};
  int open_files_max = 2000;
  int segmented_max = 1000;  // partitions
  std::int64_t open_segment_bytes = std::int64_t{20} << 30;
  std::size_t steady_memory = SIZE_MAX;             // for the segment indexes of steady partitions
  std::size_t tail_memory = std::size_t{64} << 20;  // for the tails of its segments
  std::size_t all_tail_memory = tail_memory;        // for those of all stores
  int background_threads = 2;
};

// Of all SSTs that we write: the newest that RocksDB 7.8 reads.
inline constexpr unsigned kTableFormat = 5;

// More than any default. A database opens with this `num_levels` wherever its files are.
inline constexpr int kLevelsOfAnyDatabase = 32;

// How RocksDB is set up; every choice has its reason beside it in the .cc. The caller adds env,
// logger and listeners.
// A WAL of this size makes RocksDB flush what is oldest. What it holds is in memtables, too, so it
// bounds both.
std::size_t WalBytesMax(const StoreBudget& budget);
// What may go into memtables in a second, then.
std::size_t MemtableRate(const StoreBudget& budget);
rocksdb::DBOptions StoreDbOptions(const StoreBudget& budget);
rocksdb::ColumnFamilyOptions PartitionFamilyOptions(const StoreBudget& budget);
rocksdb::ColumnFamilyOptions StateFamilyOptions();
// A store's family "default" stays empty, but its options are in the OPTIONS file.
rocksdb::ColumnFamilyOptions DefaultFamilyOptions();
rocksdb::Options MetadataOptions();

// For a flush that begins at once: by default RocksDB waits until no writer is to be held up by it.
rocksdb::FlushOptions FlushAtOnce();

// Forgets what is in memory of files that nobody has open. Another file may come to have the name
// and the identity of one: a copy that is put back.
void ForgetIndexes();

}  // namespace gneiss::engine
