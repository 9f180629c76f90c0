// SPDX-License-Identifier: Apache-2.0
package shim;

import java.io.IOException;
import java.nio.ByteBuffer;
import org.apache.kafka.image.MetadataDelta;
import org.apache.kafka.image.MetadataImage;
import org.apache.kafka.image.MetadataProvenance;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Reads a standalone broker's metadata log, which no request returns, from its metadata store
 * (docs/on-disk-format.md).
 */
final class StoredMetadata {
  private static final byte LOG_RECORD = 2, SNAPSHOT = 5, SNAPSHOT_RECORD = 6;

  static {
    RocksDB.loadLibrary();
  }

  /** Returns the same image if there is no newer record. */
  static MetadataImage catchUp(MetadataImage image, String logDir) throws IOException {
    try (RocksDB store = RocksDB.openReadOnly(logDir + "/metadata");
        RocksIterator entry = store.newIterator()) {
      byte[] snapshot = store.get(new byte[] {SNAPSHOT});
      long snapshotEnd = snapshot == null ? 0 : ByteBuffer.wrap(snapshot).getLong(1);
      if (image.offset() + 1 < snapshotEnd) {
        MetadataDelta delta = new MetadataDelta.Builder().setImage(MetadataImage.EMPTY).build();
        for (entry.seek(key(SNAPSHOT_RECORD, snapshotEnd));
            is(entry, SNAPSHOT_RECORD) && offset(entry) == snapshotEnd; entry.next())
          MetadataView.replay(delta, ByteBuffer.wrap(entry.value()));
        image = delta.apply(new MetadataProvenance(snapshotEnd - 1, 0, 0, true));
      }
      MetadataDelta delta = new MetadataDelta.Builder().setImage(image).build();
      long last = image.offset();
      for (entry.seek(key(LOG_RECORD, last + 1)); is(entry, LOG_RECORD); entry.next()) {
        MetadataView.replay(delta, ByteBuffer.wrap(entry.value()));
        last = offset(entry);
      }
      return last == image.offset() ? image : delta.apply(new MetadataProvenance(last, 0, 0, true));
    } catch (RocksDBException e) {
      throw new IOException(e);
    }
  }

  private static byte[] key(byte kind, long offset) {
    return ByteBuffer.allocate(9).put(kind).putLong(offset).array();
  }
  private static boolean is(RocksIterator entry, byte kind) {
    return entry.isValid() && entry.key()[0] == kind;
  }
  private static long offset(RocksIterator entry) {
    return ByteBuffer.wrap(entry.key()).getLong(1);
  }
}
