// SPDX-License-Identifier: Apache-2.0
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

/**
 * Lists the record batches of a partition. It writes nothing, so the broker may be running.
 *
 * <p>java -cp rocksdbjni.jar ReadPartition.java DATA_DIR/store-00 orders-0
 */
public class ReadPartition {
  public static void main(String[] arguments) throws RocksDBException {
    RocksDB.loadLibrary();
    List<ColumnFamilyDescriptor> families =
        List.of(
            new ColumnFamilyDescriptor(RocksDB.DEFAULT_COLUMN_FAMILY),
            new ColumnFamilyDescriptor(arguments[1].getBytes(StandardCharsets.UTF_8)));
    List<ColumnFamilyHandle> handles = new ArrayList<>();
    // RocksDB.open would flush the WAL with the binding's own options.
    try (DBOptions options = new DBOptions().setMaxOpenFiles(256);
        RocksDB database = RocksDB.openReadOnly(options, arguments[0], families, handles);
        RocksIterator batches = database.newIterator(handles.get(1))) {
      for (batches.seekToFirst(); batches.isValid(); batches.next()) {
        // The key is the batch's last offset, and the value is the batch as Kafka sends it.
        long lastOffset = ByteBuffer.wrap(batches.key()).getLong();
        ByteBuffer batch = ByteBuffer.wrap(batches.value());
        System.out.printf(
            "offsets=%d..%d records=%d%n", batch.getLong(0), lastOffset, batch.getInt(57));
      }
      batches.status(); // throws after a failed read, which also ends the loop
    }
  }
}
