package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.build.SnapshotFixtures.snapshotBlocks;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.BaseCache;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.PostgresDirectory;
import io.spg99.snapshot.SnapshotBlocks;
import io.spg99.snapshot.SnapshotReader;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.SoftBasebackup;
import io.spg99.snapshot.build.BlockObserver;
import io.spg99.snapshot.build.SnapshotBuilder;
import io.spg99.snapshot.pages.HotBlocks;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ForkJoinPool;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The file calls that PostgreSQL makes in pg_xact and pg_multixact, over a snapshot from just after a wraparound. */
class SlruTest {

    private static final int BLOCK = RelationFile.BLOCK;
    private static final OsUser SELF = new OsUser("self", 0, 0, false);
    private static final PostgresDirectory.Content EMPTY = new PostgresDirectory.Content(List.of(), Map.of());
    private static final TimelineBase BASE =
            new TimelineBase(new TimelineId("1".repeat(32)), 99, 4 << 20, Lsn.parse("0/1000000"), new byte[160]);
    private static final String PREPARED = "pg_twophase/00000000FFF00007";

    /** The sizes in blocks. Each byte of block n is n + 1. */
    private static final Map<String, Integer> FILES = Map.of(
            "pg_xact/0FFD",
            32,
            "pg_xact/0FFE",
            32,
            "pg_xact/0FFF",
            32,
            "pg_xact/0000",
            3,
            "pg_multixact/offsets/00A0",
            32,
            "pg_multixact/offsets/00A1",
            1,
            "pg_multixact/members/1400A",
            32,
            "pg_multixact/members/1400B",
            32,
            PREPARED,
            1);

    @TempDir
    Path root;

    private LocalObjectStore objects;
    private SnapshotStore store;
    private SnapshotReader snapshot;
    private PostgresDirectory directory;
    private ReadThrough agent;
    private FileCalls process;

    @BeforeEach
    void start() throws IOException {
        ReadThroughLibrary library = ReadThroughLibrary.install(root.resolve("lib"));
        PostgresDirectory original = new PostgresDirectory(root.resolve("original"));
        for (Map.Entry<String, Integer> file : FILES.entrySet()) {
            Path path = original.root().resolve(file.getKey());
            Files.createDirectories(path.getParent());
            byte[] bytes = new byte[file.getValue() * BLOCK];
            for (int i = 0; i < bytes.length; i++) {
                bytes[i] = (byte) (i / BLOCK + 1);
            }
            Files.write(path, bytes);
        }
        objects = new LocalObjectStore(root.resolve("objects"));
        store = new SnapshotStore(objects, BASE.timeline());
        snapshot = new SnapshotReader(store, EMPTY.imageManifest("image", BASE), root.resolve("image"));
        snapshot = snapshot.at(next(original, Optional.empty()));

        Path pgdata = Files.createDirectory(root.resolve("pgdata"));
        Path shared = Files.createDirectory(root.resolve("shared"));
        directory = new PostgresDirectory(pgdata);
        SoftBasebackup laid = SoftBasebackup.lay(snapshot, pgdata, EMPTY, SELF);
        agent = ReadThrough.create(
                pgdata,
                shared,
                SELF,
                laid.sizes(),
                new SnapshotBlocks(snapshot, ForkJoinPool.commonPool(), true, BaseCache.NONE),
                ReadThroughSettings.DEFAULT);
        laid.tell(agent);
        process = FileCalls.start(ReadThroughTest.program(), pgdata, library.environment(shared, pgdata));
    }

    @AfterEach
    void stop() throws IOException {
        if (process != null) {
            process.close();
            agent.closeAndWait();
        }
    }

    private Manifest next(PostgresDirectory changed, Optional<ReadThrough> through) throws IOException {
        Lsn end = snapshot.manifest().end().plus(1000);
        Clock clock = Clock.fixed(Instant.ofEpochMilli(end.value()), ZoneOffset.UTC);
        return SnapshotBuilder.build(
                store,
                snapshot,
                changed,
                EMPTY,
                through,
                new SnapshotBuilder.Target(2, end, end, clock, 1),
                root.resolve("scratch"),
                BlockObserver.NONE,
                BaseCache.NONE);
    }

    private String read(String path, int block) throws IOException {
        return process.call("read %s %d %d".formatted(process.call("open " + path), block * BLOCK, BLOCK));
    }

    private static void write(FileCalls writer, String path, int block, int value) throws IOException {
        assertEquals(
                "8192",
                writer.call("write %s %d %d %d".formatted(writer.call("create " + path), block * BLOCK, BLOCK, value)));
    }

    private static String blockOf(int value) {
        return BLOCK + " " + BLOCK * value;
    }

    @Test
    void givenManySegments_whenStarted_thenOldOnesAreCreatedAndFetchedOnlyWhenRead() throws Exception {
        assertEquals(
                Set.of(
                        "pg_xact/0FFF",
                        "pg_xact/0000",
                        "pg_multixact/offsets/00A1",
                        "pg_multixact/members/1400B",
                        PREPARED),
                directory.content().files().keySet());

        for (Map.Entry<String, Integer> file : FILES.entrySet()) {
            int block = file.getValue() / 2;
            assertEquals(blockOf(block + 1), read(file.getKey(), block), file.getKey());
        }
        assertEquals("ENOENT", process.call("open pg_xact/0FFC"));
    }

    @Test
    void givenLostSource_whenRead_thenWhatACommitNeedsIsLocalAndTheRestFails() throws Exception {
        assertEquals(blockOf(1), read("pg_xact/0FFE", 0));
        assertEquals(0, agent.evict(1000));
        FileTree.delete(root.resolve("objects").resolve(store.layers()));

        assertEquals(blockOf(1), read("pg_xact/0FFE", 0));
        assertEquals(blockOf(6), read("pg_xact/0FFF", 5), "a prepared transaction may have a subtransaction here");
        assertEquals(blockOf(1), read("pg_xact/0000", 0));
        assertEquals(blockOf(32), read("pg_multixact/members/1400B", 31));
        assertEquals(1, agent.figures().misses());
        assertEquals("EIO", read("pg_xact/0FFD", 12));
    }

    @Test
    void givenOpenSegment_whenItIsRemoved_thenItsMissingPagesAreErrors() throws Exception {
        String fd = process.call("open pg_xact/0FFD");

        assertEquals("0", process.call("fork unlink pg_xact/0FFD"));

        assertEquals("EIO", process.call("read " + fd + " 0 " + BLOCK));
    }

    @Test
    void givenTruncationAndReusedName_whenSnapshotIsMade_thenItIsTheSameAsFromWholeFiles() throws Exception {
        PostgresDirectory whole = new PostgresDirectory(root.resolve("original"));
        try (FileCalls plain = FileCalls.start(ReadThroughTest.program(), whole.root(), Map.of())) {
            change(plain);
        }
        SnapshotReader newer = snapshot.at(next(whole, Optional.empty()));
        BlockSource source = snapshotBlocks(newer, ForkJoinPool.commonPool());
        assertFalse(agent.moveTo(source, newer.manifest().end(), newer::blocks), "it lacks a segment that is in use");

        change(process);

        assertEquals(newer.manifest(), next(directory, Optional.of(agent)));
        assertEquals(0, agent.figures().fetchedBlocks());
        assertTrue(agent.moveTo(source, newer.manifest().end(), newer::blocks));
        assertEquals(blockOf(0), read("pg_multixact/members/1400A", 0), "the name belongs to a new segment");
        assertEquals(blockOf(9), read("pg_xact/0FFE", 8));
    }

    private static void change(FileCalls writer) throws IOException {
        assertEquals("4", writer.call("list pg_xact"));
        assertEquals("0", writer.call("unlink pg_xact/0FFD"));
        assertEquals("0", writer.call("unlink pg_multixact/members/1400A"));
        write(writer, "pg_multixact/members/1400A", 1, 70);
        write(writer, "pg_xact/0FFE", 4, 71);
        write(writer, "pg_xact/0000", 2, 3); // It has these bytes already.
        write(writer, "pg_xact/0000", 3, 72);
        write(writer, "pg_multixact/members/1400C", 0, 73);
    }

    @Test
    void givenPagesThatWereRead_whenRemembered_thenTheyTakeASixteenthOfThePrewarmList() throws Exception {
        for (int block = 0; block < 3; block++) {
            assertEquals(blockOf(block + 1), read("pg_xact/0FFD", block));
        }
        HotBlocks lists = new HotBlocks(objects, BASE.timeline());

        lists.remember(2, 1, new HotBlocks.Remembered(agent.used(32), List.of()));

        assertEquals(
                List.of(new BlockRange(Slru.XACT.segment(0xFFD), 0, 2)),
                lists.newest().atStart());
    }
}
