package io.spg99.compute.disk;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.readthrough.ReadThroughFigures;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The files are sparse, and each test says how much of the disk is free. */
class DiskSharesTest {

    private static final long MIB = 1 << 20;
    private static final long GIB = 1 << 30;
    private static final long TOTAL = 100 * GIB;

    @TempDir
    private Path run;

    private final Map<Path, ReadThroughFigures> caches = new HashMap<>();
    private DiskShares shares;
    private long now = System.nanoTime();

    @BeforeEach
    void create() {
        shares = new DiskShares(run, pgdata -> Optional.ofNullable(caches.get(pgdata)));
    }

    @Test
    void theLargestTenantStopsFirst_andWithinATenantTheLargestDatabase() throws IOException {
        add("large", "loud", 8 * GIB);
        add("sibling", "loud", GIB);
        add("other", "calm", 2 * GIB);
        add("ledger", "quiet", 10 * MIB);
        add("own-ledger", "loud", 10 * MIB);

        divide(GIB);

        assertEquals(GIB, floor("large"));
        assertTrue(floor("sibling") < floor("large") - 128 * MIB);
        assertTrue(floor("other") < floor("sibling"), "its tenant takes less, although the database takes more");
        assertTrue(floor("other") >= GIB / 2, "a Safekeeper keeps its room");
        assertEquals(192 * MIB, floor("own-ledger"));
        assertEquals(64 * MIB, floor("ledger"));
        assertEquals("large", shares.largest().orElseThrow().databaseId());
    }

    @Test
    void givenADiskThatSomethingElseHasFilled_thenASmallDatabaseGoesOnAndIsNotNamed() throws IOException {
        add("ledger", "quiet", 10 * MIB);

        divide(100 * MIB);

        assertEquals(64 * MIB, floor("ledger"));
        assertEquals(9 * MIB, word("ledger", 1), "its credit is a quarter of its room");
        assertEquals(GIB, word("ledger", 2));
        assertEquals(Optional.empty(), shares.largest());
    }

    @Test
    void theSystemDatabaseHasNoFloor() throws IOException {
        add("system", "", 8 * GIB);

        divide(MIB);

        assertEquals(0, floor("system"));
        assertEquals(0, word("system", 2));
    }

    @Test
    void theReserveOfAnyDiskIsAboveTheSpaceAtWhichASafekeeperLimitsWal() {
        for (long total = 64 * MIB; total < 10_000 * GIB; total += total / 7) {
            assertTrue(FreeSpaceFloors.reserve(total) > Math.min(256 * MIB, total / 4) * 5 / 4, "total=" + total);
        }
    }

    @Test
    void onlyWhatAServerHasWrittenCounts() throws IOException {
        Path pgdata = add("app", "demo", 0);
        caches.put(pgdata, new ReadThroughFigures(0, 0, Duration.ZERO, 0, 0, 0, 0, 1 << 20, 1 << 15, 1 << 21));
        resize(pgdata.resolve("base/5/16384"), GIB);
        resize(pgdata.resolve("global/1262"), GIB);
        resize(pgdata.resolve("pg_xact/0000"), GIB);
        resize(pgdata.resolve("base/5/t3_16390"), MIB);
        resize(pgdata.resolve("base/pgsql_tmp/pgsql_tmp7.0.fileset/0.0"), 2 * MIB);
        resize(pgdata.resolve("pg_replslot/feed/xid-9.spill"), 4 * MIB);
        resize(pgdata.resolve("pg_wal/000000020000000000000001"), 8 * MIB);

        divide(50 * GIB);

        assertEquals(15, share("app").bytesBesideCache() / MIB);
        assertEquals(256 + 15, shares.largest().orElseThrow().bytes() / MIB);
    }

    @Test
    void givenWalThatIsInNoSnapshot_thenItsWriterLeavesRoomForTheReplayAndWaitsLonger() throws IOException {
        add("loader", "demo", 8 * GIB);
        report("loader", 8, GIB);
        report("loader", 9, 2 * GIB);
        divide(GIB);
        assertEquals(0, word("loader", 5), "no storage shares the disk");

        shares.shareWithStorage();
        divide(GIB);
        assertEquals(4 * GIB, word("loader", 5));
        assertEquals(9, shares.largest().orElseThrow().bytes() / GIB);
        assertEquals(DiskShare.LONG_PATIENCE.toNanos(), word("loader", 3));

        share("loader").onSnapshot(new Lsn(2 * GIB));
        divide(GIB);
        assertEquals(2 * GIB, word("loader", 4));
        assertEquals(DiskShare.SHORT_PATIENCE.toNanos(), word("loader", 3));
    }

    @Test
    void aSlotMayUseTheFreeSpace_andIsGivenUpOnlyForAShortageThatItHasCaused() throws IOException {
        resize(add("feed", "demo", 0).resolve("pg_wal/segments"), 4 * GIB);
        resize(add("report", "other", 3 * GIB).resolve("pg_wal/segments"), GIB);
        resize(add("small", "third", 0).resolve("pg_wal/segments"), GIB);

        divide(10 * GIB);
        assertTrue(share("feed").slotLimit(4 * GIB) > 12 * GIB);

        divide(GIB);
        assertTrue(share("feed").slotLimit(4 * GIB) < 4 * GIB);
        assertTrue(share("report").slotLimit(GIB) > GIB, "its temporary table takes more");
        assertTrue(share("small").slotLimit(GIB) > GIB, "other databases take more");
    }

    @Test
    void givenAStatementThatLacksRoom_thenItsServerIsHeldBack() throws IOException {
        add("large", "loud", 8 * GIB);
        add("ledger", "quiet", 0);
        AtomicInteger requestsForRoom = new AtomicInteger();
        shares.whenShort(requestsForRoom::incrementAndGet);
        divide(GIB);
        report("large", 7, System.nanoTime());

        divide(GIB);

        assertEquals(1, requestsForRoom.get());
        assertTrue(share("large").isHeldBack());
        assertFalse(share("ledger").isHeldBack());
        assertTrue(shares.largest().orElseThrow().holdsBack());

        shares.remove(run.resolve("large"));
        divide(GIB);
        assertEquals(Optional.empty(), shares.largest());
    }

    private Path add(String database, String tenant, long temporaryBytes) throws IOException {
        Path pgdata = run.resolve(database);
        Files.createDirectories(pgdata.resolve("pg_wal"));
        resize(pgdata.resolve("base/5/t1_16384"), temporaryBytes);
        DiskShares.prepare(pgdata, new OsUser("self", 0, 0, false));
        shares.add(pgdata, database, Optional.of(tenant).filter(name -> !name.isEmpty()));
        return pgdata;
    }

    private static void resize(Path file, long bytes) throws IOException {
        Files.createDirectories(file.getParent());
        try (RandomAccessFile sparse = new RandomAccessFile(file.toFile(), "rw")) {
            sparse.setLength(bytes);
        }
    }

    private void divide(long free) {
        now += Duration.ofHours(1).toNanos();
        shares.divide(TOTAL, free, now);
    }

    private DiskShare share(String database) {
        return shares.of(run.resolve(database)).orElseThrow();
    }

    private long floor(String database) throws IOException {
        return word(database, 0);
    }

    private long word(String database, int index) throws IOException {
        return ByteBuffer.wrap(Files.readAllBytes(run.resolve(database).resolve(DiskFile.NAME)))
                .order(ByteOrder.nativeOrder())
                .getLong(index * Long.BYTES);
    }

    private void report(String database, int index, long value) throws IOException {
        Path file = run.resolve(database).resolve(DiskFile.NAME);
        ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file)).order(ByteOrder.nativeOrder());
        Files.write(file, content.putLong(index * Long.BYTES, value).array());
    }
}
