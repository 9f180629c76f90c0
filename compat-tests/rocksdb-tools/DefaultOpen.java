// SPDX-License-Identifier: Apache-2.0
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

/** Opens each database for writing, with default options, and puts nothing. */
public class DefaultOpen {
    public static void main(String[] paths) throws RocksDBException {
        RocksDB.loadLibrary();
        for (String path : paths) {
            List<ColumnFamilyDescriptor> families = new ArrayList<>();
            for (byte[] name : RocksDB.listColumnFamilies(new Options(), path)) {
                families.add(new ColumnFamilyDescriptor(name));
            }
            RocksDB.open(new DBOptions(), path, families, new ArrayList<ColumnFamilyHandle>()).closeE();
        }
    }
}
