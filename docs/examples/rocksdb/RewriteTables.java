// SPDX-License-Identifier: Apache-2.0
// Rewrites the SSTs of a stopped broker's database in a format that RocksDB 7.8 reads.
//
//   java -cp rocksdbjni.jar RewriteTables.java DATA_DIR/store-00
import java.util.ArrayList;
import java.util.List;
import org.rocksdb.BlockBasedTableConfig;
import org.rocksdb.ColumnFamilyDescriptor;
import org.rocksdb.ColumnFamilyHandle;
import org.rocksdb.ColumnFamilyOptions;
import org.rocksdb.CompactRangeOptions;
import org.rocksdb.CompressionType;
import org.rocksdb.DBOptions;
import org.rocksdb.Options;
import org.rocksdb.RocksDB;
import org.rocksdb.RocksDBException;

public class RewriteTables {
    public static void main(String[] arguments) throws RocksDBException {
        RocksDB.loadLibrary();
        // With a threshold, RocksDB 11 marks index blocks in a way that 7.8 takes for damage.
        BlockBasedTableConfig table = new BlockBasedTableConfig().setFormatVersion(5).setUniformCvThreshold(-1);
        ColumnFamilyOptions options = new ColumnFamilyOptions()
                .setTableFormatConfig(table)
                .setCompressionType(CompressionType.NO_COMPRESSION);
        CompactRangeOptions everything = new CompactRangeOptions()
                .setBottommostLevelCompaction(CompactRangeOptions.BottommostLevelCompaction.kForce);
        List<ColumnFamilyDescriptor> families = new ArrayList<>();
        for (byte[] name : RocksDB.listColumnFamilies(new Options(), arguments[0])) {
            families.add(new ColumnFamilyDescriptor(name, options));
        }
        List<ColumnFamilyHandle> handles = new ArrayList<>();
        RocksDB database = RocksDB.open(new DBOptions(), arguments[0], families, handles);
        for (ColumnFamilyHandle handle : handles) {
            database.compactRange(handle, null, null, everything);
        }
        database.closeE();
    }
}
