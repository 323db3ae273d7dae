package io.spg99.snapshot.readthrough;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** What a cache fetches and keeps when a process reads by key, or scans more than fits. */
class FetchOrderTest {

    private static final int BLOCK = RelationFile.BLOCK;
    private static final int BLOCKS = 4096;
    private static final RelationFile TABLE = ReadThroughTest.TABLE;
    private static final RelationFile SMALL = new RelationFile(5, 16385, RelationFile.Fork.MAIN, 0);
    private static final int SMALL_BLOCKS = 128;
    private static final int READS = 2000;

    private final AtomicInteger failures = new AtomicInteger();
    private volatile int damaged = -1;
    private Path root;
    private ReadThrough agent;
    private FileCalls process;

    private CompletionStage<ByteBuffer> source(RelationFile file, int first, int count) {
        if (file.equals(TABLE) && damaged >= first && damaged < first + count) {
            failures.incrementAndGet();
            return CompletableFuture.failedFuture(
                    new UnreadableBlocksException("damaged", new IOException("checksum")));
        }
        byte[] ones = new byte[count * BLOCK];
        Arrays.fill(ones, (byte) 1);
        return CompletableFuture.completedFuture(ByteBuffer.wrap(ones));
    }

    @BeforeEach
    void open() throws IOException {
        open(1 << 20);
    }

    private void reopen(long cacheBlocks) throws IOException {
        remove();
        open(cacheBlocks);
    }

    private void open(long cacheBlocks) throws IOException {
        root = Files.createTempDirectory(Path.of("/tmp"), "spg99-order-");
        Path pgdata = root.resolve("pgdata");
        Files.createDirectories(pgdata.resolve("base/5"));
        Path shared = Files.createDirectory(root.resolve("shared"));
        agent = ReadThrough.create(
                pgdata,
                shared,
                new OsUser("self", 0, 0, false),
                new TreeMap<>(Map.of(TABLE, BLOCKS, SMALL, SMALL_BLOCKS)),
                this::source,
                new ReadThroughSettings(HANG, HANG, Duration.ofMillis(20), cacheBlocks * BLOCK));
        ReadThroughLibrary library = ReadThroughLibrary.install(root.resolve("lib"));
        process = FileCalls.start(ReadThroughTest.program(), pgdata, library.environment(shared, pgdata));
    }

    @AfterEach
    void remove() throws IOException {
        process.close();
        agent.closeAndWait();
        FileTree.delete(root);
    }

    private void allowWholeFiles() {
        agent.fetchWholeFiles(new WholeFileBudget(2, () -> WholeFileBudget.Use.ALONE), () -> false, Map.of());
    }

    private void read(String descriptor, int first, int count) throws IOException {
        assertEquals(
                count * BLOCK + " " + count * BLOCK,
                process.call("read " + descriptor + " " + first * BLOCK + " " + count * BLOCK));
    }

    /** Reads different even blocks all over the table, in no order that looks like a scan. */
    private void readByKey() throws IOException {
        String table = process.call("open " + TABLE.path());
        for (int i = 0; i < READS; i++) {
            read(table, i * 773 % (BLOCKS / 2) * 2, 1);
        }
    }

    private void scan(RelationFile file, int blocks) throws IOException {
        String descriptor = process.call("open " + file.path());
        for (int block = 0; block < blocks; block += 16) {
            read(descriptor, block, 16);
        }
        process.call("close " + descriptor);
    }

    @Test
    void readsByKeyBringTheWholeTableOfWhichOnlyTheyCountAsUsed() throws IOException {
        allowWholeFiles();

        readByKey();

        await().atMost(HANG).until(() -> agent.figures().residentBlocks() == BLOCKS);
        assertTrue(agent.figures().misses() < READS / 2, agent.figures()::toString);
        assertEquals(
                READS, agent.used(BLOCKS).stream().mapToInt(BlockRange::count).sum());
    }

    @Test
    void theAgentOfASealOrASnapshotFetchesOnlyWhatIsRead() throws IOException {
        readByKey();

        assertEquals(READS, agent.figures().fetchedBlocks());
    }

    @Test
    void aTableThatDoesNotFitIsNotFetchedWhole() throws IOException {
        reopen(BLOCKS);
        allowWholeFiles();

        readByKey();

        assertEquals(READS, agent.figures().fetchedBlocks());
    }

    @Test
    void aCacheTakesNoSpaceForWholeFilesThatAnotherHasBorrowed() throws IOException {
        reopen(BLOCKS);
        agent.allowBorrowing();
        agent.lend(1 << 20, 1 << 20);
        agent.fillUpTo(BLOCKS);
        allowWholeFiles();

        readByKey();

        assertEquals(READS, agent.figures().fetchedBlocks());
    }

    @Test
    void damageInABlockThatNobodyReadsFailsNoReadAndIsNotFetchedAgainAndAgain() throws IOException {
        allowWholeFiles();
        damaged = 101;

        readByKey();

        assertEquals(0, agent.figures().failedReads());
        assertTrue(agent.figures().residentBlocks() >= BLOCKS - ReadThrough.MOST_BLOCKS, agent.figures()::toString);
        // The file is due again after 16 misses, and the damaged request has 32 blocks that are read.
        assertTrue(failures.get() >= 1 && failures.get() <= 3, failures::toString);
    }

    @Test
    void aScanThatDoesNotFitKeepsOtherTablesAndItsOwnBeginning() throws IOException {
        int cache = BLOCKS / 2;
        reopen(cache);
        scan(SMALL, SMALL_BLOCKS);

        for (int i = 0; i < 2; i++) {
            scan(TABLE, BLOCKS);
            await().atMost(HANG).until(() -> agent.figures().residentBlocks() <= cache);
        }

        long before = agent.figures().misses();
        scan(SMALL, SMALL_BLOCKS);
        scan(TABLE, cache / 4);
        assertEquals(before, agent.figures().misses());
    }

    @Test
    void aListThatIsCutKeepsAllOfASmallFile() throws IOException {
        scan(TABLE, BLOCKS);
        scan(SMALL, SMALL_BLOCKS);

        assertEquals(
                List.of(new BlockRange(TABLE, 0, 1000 - SMALL_BLOCKS), new BlockRange(SMALL, 0, SMALL_BLOCKS)),
                agent.used(1000));
    }
}
