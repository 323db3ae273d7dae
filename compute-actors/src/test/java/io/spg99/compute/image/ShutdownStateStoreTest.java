package io.spg99.compute.image;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.github.luben.zstd.Zstd;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.codec.CheckedZstd;
import io.spg99.snapshot.readthrough.ReadThroughSettings;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What one generation leaves to the next, when it is much. */
class ShutdownStateStoreTest {

    private static final TimelineId TIMELINE = new TimelineId("0123456789abcdef0123456789abcdef");
    private static final Lsn END = new Lsn(0x2000000);
    private static final OsUser SELF = new OsUser("self", 0, 0, false);
    private static final int MEGABYTE = 1 << 20;

    private final Path root;

    @AutoClose
    private final ReadThroughCaches caches;

    ShutdownStateStoreTest(@TempDir Path root) throws IOException {
        this.root = root;
        this.caches = ReadThroughCaches.open(
                root.resolve("lib"),
                root.resolve("caches"),
                SELF,
                ReadThroughSettings.DEFAULT,
                new SimpleMeterRegistry());
    }

    private Path directory(String name) throws IOException {
        Path pgdata = root.resolve(name);
        Files.createDirectories(pgdata.resolve("base/5"));
        Files.createDirectories(pgdata.resolve("global"));
        Files.createDirectories(pgdata.resolve("pg_stat"));
        Files.write(pgdata.resolve("pg_hba.conf"), new byte[0]);
        return pgdata;
    }

    private static byte[] write(Path file, int bytes) throws IOException {
        byte[] content = new byte[bytes];
        new Random(bytes).nextBytes(content);
        Files.write(file, content);
        return content;
    }

    @Test
    void givenLargeStatisticsAndALargeFreeSpaceMap_whenInherited_thenOnlyThatMapIsMissing() throws IOException {
        ShutdownStateStore shutdownStates =
                new ShutdownStateStore(new LocalObjectStore(root.resolve("objects")), TIMELINE);
        Path before = directory("before");
        byte[] statistics = write(before.resolve("pg_stat/pgstat.stat"), 17 * MEGABYTE);
        byte[] map = write(before.resolve("base/5/16384_fsm"), 3 * MEGABYTE);
        write(before.resolve("base/5/16385_fsm"), 17 * MEGABYTE);
        byte[] shared = write(before.resolve("global/1260_fsm"), MEGABYTE);

        byte[] wal = {1, 2, 3, 4};
        shutdownStates.save(3, END, wal, before, caches);
        Path after = directory("after");
        Estate estate = shutdownStates.read(3, END);
        ShutdownStateStore.restore(estate.files(), after, SELF, caches);

        assertArrayEquals(statistics, Files.readAllBytes(after.resolve("pg_stat/pgstat.stat")));
        assertArrayEquals(map, Files.readAllBytes(after.resolve("base/5/16384_fsm")));
        assertFalse(Files.exists(after.resolve("base/5/16385_fsm")));
        assertArrayEquals(shared, Files.readAllBytes(after.resolve("global/1260_fsm")));
        assertTrue(estate.give(new Lsn(END.value() - 3), END, (at, bytes) -> {
            assertEquals(new Lsn(END.value() - 3), at);
            assertEquals(ByteBuffer.wrap(wal, 1, 3), bytes);
        }));
    }

    @Test
    void givenOneWrongBitAnywhere_whenRead_thenItIsWhatWasLeftOrNothing() throws IOException {
        LocalObjectStore objects = new LocalObjectStore(root.resolve("objects"));
        ShutdownStateStore shutdownStates = new ShutdownStateStore(objects, TIMELINE);
        Path before = directory("before");
        byte[] statistics = write(before.resolve("pg_stat/pgstat.stat"), 700);
        byte[] cache = new byte[2000]; // compresses to almost nothing: a wrong bit changes much of it
        Files.write(before.resolve("base/5/pg_internal.init"), cache);
        byte[] wal = {1, 2, 3, 4};
        shutdownStates.save(3, END, wal, before, caches);
        String key = objects.list("timelines/").getFirst();
        byte[] sound = objects.open(key).readAllBytes();

        int refused = 0;
        int tried = 0;
        for (int bit = 0; bit < sound.length * 8; bit += 13) {
            tried++;
            byte[] damaged = sound.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            Files.write(root.resolve("objects").resolve(key), damaged); // not synced, as thousands of them are written

            Estate estate = shutdownStates.read(3, END);

            if (estate.files().isEmpty()) {
                refused++;
            } else {
                assertArrayEquals(statistics, estate.files().get("pg_stat/pgstat.stat"), "bit=" + bit);
                assertArrayEquals(cache, estate.files().get("base/5/pg_internal.init"), "bit=" + bit);
                assertArrayEquals(wal, estate.wal(), "bit=" + bit);
            }
        }
        assertTrue(refused > tried * 9 / 10, "refused=" + refused + " tried=" + tried);
    }

    /** Without a checksum, as format 1 has it. */
    @Test
    void givenAnEstateOfFormat1_whenRead_thenWhatCannotBeCheckedOtherwiseIsLeftOut() throws IOException {
        LocalObjectStore objects = new LocalObjectStore(root.resolve("objects"));
        ShutdownStateStore shutdownStates = new ShutdownStateStore(objects, TIMELINE);
        Path before = directory("before");
        byte[] statistics = write(before.resolve("pg_stat/pgstat.stat"), 700);
        write(before.resolve("base/5/pg_internal.init"), 700);
        shutdownStates.save(3, END, new byte[] {1, 2, 3, 4}, before, caches);
        String key = objects.list("timelines/").getFirst();
        byte[] content;
        try (CheckedZstd.Content in = CheckedZstd.open(objects.open(key))) {
            assertTrue(in.isChecked());
            content = in.readAllBytes();
        }
        objects.delete(key);
        objects.putIfAbsent(key, Zstd.compress(content));

        Estate estate = shutdownStates.read(3, END);

        assertEquals(Set.of("pg_stat/pgstat.stat"), estate.files().keySet());
        assertArrayEquals(statistics, estate.files().get("pg_stat/pgstat.stat"));
        assertEquals(0, estate.wal().length);
    }

    @Test
    void givenTheLastWal_whenMoreOrOtherIsWanted_thenNothingIsGiven() throws IOException {
        Estate estate = new Estate(Map.of(), new Lsn(100), new byte[20]);
        for (long[] wanted : new long[][] {{99, 120}, {100, 119}, {100, 121}, {120, 120}}) {
            assertFalse(estate.give(new Lsn(wanted[0]), new Lsn(wanted[1]), (at, bytes) -> fail("given: " + at)));
        }
    }
}
