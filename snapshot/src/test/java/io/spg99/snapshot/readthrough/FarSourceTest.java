package io.spg99.snapshot.readthrough;

import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts the requests that a source with a long round trip gets, and how many of them are in flight. */
class FarSourceTest {

    private static final int BLOCK = RelationFile.BLOCK;
    private static final int BLOCKS = 16384;
    private static final int GROUP = 8;
    private static final RelationFile TABLE = ReadThroughTest.TABLE;
    private static final RelationFile OTHER = new RelationFile(5, 16385, RelationFile.Fork.MAIN, 0);

    /** Every byte of it is 1, and its blocks are compressed in groups of eight. */
    private static final class FarSource implements BlockSource {
        final List<List<BlockRange>> requests = new CopyOnWriteArrayList<>();
        final CompletableFuture<Void> release = new CompletableFuture<>();
        final AtomicInteger held = new AtomicInteger();
        final AtomicBoolean failNext = new AtomicBoolean();
        volatile long roundTripMillis = 25;

        /** Requests for blocks from this one on are not answered until {@link #release} is completed. */
        volatile int holdFrom = Integer.MAX_VALUE;

        @Override
        public CompletionStage<ByteBuffer> read(RelationFile file, int first, int count) {
            return read(List.of(new BlockRange(file, first, count)));
        }

        @Override
        public CompletionStage<ByteBuffer> read(List<BlockRange> pieces) {
            requests.add(pieces);
            if (failNext.getAndSet(false)) {
                return CompletableFuture.failedFuture(new IOException("away"));
            }
            byte[] ones = new byte[pieces.stream().mapToInt(BlockRange::count).sum() * BLOCK];
            Arrays.fill(ones, (byte) 1);
            ByteBuffer reply = ByteBuffer.wrap(ones);
            if (pieces.getFirst().first() >= holdFrom) {
                held.incrementAndGet();
                return release.thenApply(nothing -> reply);
            }
            return new CompletableFuture<ByteBuffer>().completeOnTimeout(reply, roundTripMillis, TimeUnit.MILLISECONDS);
        }

        @Override
        public List<BlockRange> together(RelationFile file, int block) {
            return List.of(new BlockRange(file, block - block % GROUP, GROUP));
        }
    }

    private final FarSource source = new FarSource();
    private final List<FileCalls> processes = new ArrayList<>();
    private Path root;
    private Path pgdata;
    private Path shared;
    private ReadThroughLibrary library;
    private ReadThrough agent;

    /** The descriptor of {@link #TABLE}, which is the same in all processes. */
    private String table = "";

    @BeforeEach
    void prepare() throws IOException {
        root = Files.createTempDirectory(Path.of("/tmp"), "spg99-far-");
        pgdata = root.resolve("pgdata");
        Files.createDirectories(pgdata.resolve("base/5"));
        library = ReadThroughLibrary.install(root.resolve("lib"));
        open(HANG, Long.MAX_VALUE);
    }

    private void open(Duration readLimit, long cacheLimit) throws IOException {
        ReadThroughSettings settings =
                new ReadThroughSettings(readLimit, HANG.multipliedBy(2), Duration.ofMillis(20), cacheLimit);
        shared = Files.createTempDirectory(root, "shared");
        OsUser self = new OsUser("self", 0, 0, false);
        agent = ReadThrough.create(
                pgdata, shared, self, new TreeMap<>(Map.of(TABLE, BLOCKS, OTHER, BLOCKS)), source, settings);
    }

    @AfterEach
    void remove() throws IOException {
        processes.forEach(FileCalls::close);
        agent.close();
        source.release.complete(null); // held requests count against the limit of the whole process
        FileTree.delete(root);
    }

    private FileCalls process() throws IOException {
        FileCalls process = FileCalls.start(ReadThroughTest.program(), pgdata, library.environment(shared, pgdata));
        processes.add(process);
        table = process.call("open " + TABLE.path());
        return process;
    }

    private void read(FileCalls process, int first, int count) throws IOException {
        assertEquals(
                count * BLOCK + " " + count * BLOCK,
                process.call("read " + table + " " + first * BLOCK + " " + count * BLOCK));
    }

    private void fetch(RelationFile file, int first, int count) throws Exception {
        agent.fetch(List.of(new BlockRange(file, first, count)))
                .toCompletableFuture()
                .get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    /** Makes enough requests for the agent to find the source far. */
    private void measure() throws Exception {
        fetch(OTHER, 0, BlockFetcher.LEAST_REQUESTS * ReadThrough.MOST_BLOCKS);
        source.requests.clear();
    }

    private void awaitHeld(int least) {
        await("requests in flight").until(() -> source.held.get() >= least);
    }

    @ParameterizedTest
    @CsvSource({"1, 16", "3, 4", "3, 32"})
    void givenAScan_whenItsWorkersTakeChunksInTurn_thenDozensOfWholeRequestsAreInFlightAndAMissStillPasses(
            int workers, int chunk) throws Exception {
        for (int i = 0; i < workers; i++) {
            process();
        }
        source.holdFrom = 4096;

        for (int block = 0; block < 4096; block += chunk) {
            read(processes.get(block / chunk % workers), block, chunk);
        }

        awaitHeld(24);
        fetch(OTHER, 0, 1);
        assertTrue(source.held.get() <= BlockFetcher.MOST_REQUESTS, "held=" + source.held);
        assertTrue(source.requests.size() < 3 * 4096 / ReadThrough.MOST_BLOCKS, "requests=" + source.requests.size());
    }

    @Test
    void givenAShortScan_whenItEnds_thenLittleWasFetchedBeyondIt() throws Exception {
        measure();
        FileCalls process = process();

        read(process, 0, 16);
        read(process, 16, 16);
        read(process, BLOCKS - 1, 1); // the agent has seen this process's hints when it answers

        assertTrue(agent.figures().aheadBlocks() <= 5 * 32, agent.figures().toString());
    }

    @Test
    void givenAMissOfOneBlock_whenItIsFetched_thenItsGroupComesInTheSameRequestAndIsNotCountedAsUsed()
            throws Exception {
        measure();
        FileCalls process = process();

        read(process, 803, 1);
        read(process, 801, 1);

        assertEquals(List.of(List.of(new BlockRange(TABLE, 800, GROUP))), source.requests);
        assertEquals(List.of(new BlockRange(TABLE, 801, 1), new BlockRange(TABLE, 803, 1)), agent.used(100));
    }

    @Test
    void givenALongFetch_whenTheSourceIsFar_thenItHasMoreRequestsInFlight() throws Exception {
        measure();
        source.holdFrom = 0;

        CompletionStage<Void> done = agent.fetch(List.of(new BlockRange(TABLE, 0, 2048)));

        awaitHeld(BlockFetcher.FAR_FETCH_REQUESTS);
        assertEquals(BlockFetcher.FAR_FETCH_REQUESTS, source.held.get());
        source.release.complete(null);
        done.toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void givenAFetchThatIsOlderThanTheReadLimit_whenOneOfItsRequestsFails_thenThatIsTriedAgain() throws Exception {
        agent.close();
        open(Duration.ofSeconds(1), Long.MAX_VALUE);
        source.holdFrom = 0;
        CompletionStage<Void> done = agent.fetch(List.of(new BlockRange(TABLE, 0, 512)));
        awaitHeld(BlockFetcher.LEAST_REQUESTS);

        source.failNext.set(true);
        source.release.completeOnTimeout(null, 1100, TimeUnit.MILLISECONDS);

        done.toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        assertFalse(source.failNext.get());
        assertEquals(512, agent.figures().residentBlocks());
    }

    @Test
    void givenBlocksThatWereReadAhead_whenTheCacheOverflowsBeforeTheyAreRead_thenTheyStay() throws Exception {
        agent.close();
        open(HANG, 64L * BLOCK);
        FileCalls process = process();
        assertEquals("0", process.call("prefetch " + table + " 0 " + 16 * BLOCK));
        await("they have come").until(() -> agent.figures().residentBlocks() == 16);

        fetch(OTHER, 0, 256);
        await("the cache is within its limit").until(() -> agent.figures().residentBlocks() <= 64);

        read(process, 0, 16);
        assertEquals(0, agent.figures().misses());
    }

    @Test
    void givenScatteredChangedBlocks_whenEvicted_thenTheyAreComparedInFewRequests() throws Exception {
        FileCalls process = process();
        for (int i = 0; i < 100; i++) {
            process.call("write " + table + " " + i * 100 * BLOCK + " " + BLOCK + " 1");
        }
        assertTrue(agent.moveTo(source, new Lsn(Long.MAX_VALUE), file -> BLOCKS));

        assertEquals(100, agent.evict(1000));

        assertEquals(2, source.requests.size());
    }

    @Test
    void givenAClosedAgent_whenAnEvictionComesLate_thenNoProgramIsLeftRunning() throws Exception {
        fetch(TABLE, 0, 1);
        agent.close();

        assertEquals(0, agent.evict(1));

        assertFalse(ProcessHandle.current()
                .children()
                .anyMatch(child -> child.info().commandLine().orElse("").contains(pgdata.toString())));
    }

    @Test
    void givenLatencies_whenMostAreLong_thenTheSourceIsFarUntilFewAre() {
        long slow = Duration.ofMillis(10).toNanos();
        SourceLatency latency = new SourceLatency();
        for (int i = 0; i < 16; i++) {
            latency.record(slow, BlockFetcher.MOST_REQUESTS);
            assertFalse(latency.isFar(), "many requests wait for each other");
        }
        for (int i = 1; i <= 16; i++) {
            latency.record(slow, 0);
            assertEquals(i >= 12, latency.isFar());
        }
        for (int i = 1; i <= 16; i++) {
            latency.record(1, 0);
            assertEquals(i <= 12, latency.isFar());
        }
    }
}
