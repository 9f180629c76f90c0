# SPDX-License-Identifier: Apache-2.0
"""Lists the record batches of a partition. It writes nothing, so the broker may be running.

pip install rocksdict
python3 read_partition.py DATA_DIR/store-00 orders-0
"""

import pathlib
import struct
import sys
import tempfile

import rocksdict


def read(store: str, partition: str) -> None:
    options = rocksdict.Options(raw_mode=True)
    options.set_max_open_files(256)
    # Any other access type flushes the WAL with the binding's own options.
    read_only = rocksdict.AccessType.read_only()
    database = rocksdict.Rdict(store, options, {partition: options}, read_only)
    batches = database.get_column_family(partition).iter()
    batches.seek_to_first()
    while batches.valid():
        # The key is the batch's last offset, and the value is the batch as Kafka sends it.
        (last_offset,) = struct.unpack(">q", batches.key())
        (base_offset,) = struct.unpack_from(">q", batches.value(), 0)
        (records,) = struct.unpack_from(">i", batches.value(), 57)
        print(f"offsets={base_offset}..{last_offset} records={records}")
        batches.next()
    batches.status()  # raises after a failed read, which also ends the loop


if __name__ == "__main__":
    # Even a read-only rocksdict saves its settings in the database, so it gets a folder of links.
    with tempfile.TemporaryDirectory() as links:
        for file in pathlib.Path(sys.argv[1]).resolve().iterdir():
            if file.name != "rocksdict-config.json":
                pathlib.Path(links, file.name).symlink_to(file)
        read(links, sys.argv[2])
