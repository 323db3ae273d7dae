package io.spg99.compute.slot;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.PgControl;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.zip.CRC32C;

/**
 * The physical slot that keeps the catalog rows and the WAL which the stored slots need. It must exist before the first
 * session, because even a query removes dead rows. So the agent writes its file: ReplicationSlotOnDisk, which is the
 * same in PostgreSQL 17 and 18.
 */
public final class KeeperSlot {

    static final String NAME = "spg99_keeper";

    private static final int MAGIC = 0x1051CA1;
    private static final int VERSION = 5;
    private static final int DATA_LENGTH = 184;

    // Offsets in the file. The checksum covers all that follows it.
    private static final int CHECKSUM = 4;
    private static final int CHECKED = 8;
    private static final int DATA = 16;
    private static final int CATALOG_XMIN = DATA + 76;
    private static final int RESTART_LSN = DATA + 80;

    private KeeperSlot() {}

    /** Writes a keeper that keeps everything, because the stored slots cannot be read before recovery. Blocks. */
    public static void write(Path pgdata, Lsn timelineStart, OsUser user) throws IOException {
        byte[] content = new byte[DATA + DATA_LENGTH];
        ByteBuffer file = ByteBuffer.wrap(content)
                .order(ByteOrder.LITTLE_ENDIAN)
                .putInt(MAGIC)
                .putInt(0)
                .putInt(VERSION)
                .putInt(DATA_LENGTH)
                .put(NAME.getBytes(StandardCharsets.US_ASCII))
                .putInt(CATALOG_XMIN, PgControl.read(pgdata).oldestXid())
                .putLong(RESTART_LSN, timelineStart.value());
        CRC32C checksum = new CRC32C();
        checksum.update(content, CHECKED, content.length - CHECKED);
        file.putInt(CHECKSUM, (int) checksum.getValue());
        Path directory =
                user.createPrivateDirectory(pgdata.resolve("pg_replslot").resolve(NAME));
        user.writePrivate(directory.resolve("state"), content);
    }
}
