# SPDX-License-Identifier: Apache-2.0
"""Rewrites the SSTs of a stopped broker's database in a format that RocksDB 7.8 reads.

pip install rocksdict
python3 rewrite_tables.py DATA_DIR/store-00
"""

import sys

import rocksdict


def rewrite(path: str) -> None:
    table = rocksdict.BlockBasedOptions()
    table.set_format_version(5)
    options = rocksdict.Options(raw_mode=True)
    options.set_block_based_table_factory(table)
    options.set_compression_type(rocksdict.DBCompressionType.none())
    everything = rocksdict.CompactOptions()
    everything.set_bottommost_level_compaction(rocksdict.BottommostLevelCompaction.force())
    names = rocksdict.Rdict.list_cf(path)
    database = rocksdict.Rdict(path, options, dict.fromkeys(names, options))
    for name in names:
        database.get_column_family(name).compact_range(None, None, everything)
    database.close()


if __name__ == "__main__":
    rewrite(sys.argv[1])
