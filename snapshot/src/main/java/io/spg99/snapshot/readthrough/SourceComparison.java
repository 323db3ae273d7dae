package io.spg99.snapshot.readthrough;

import static io.spg99.snapshot.readthrough.PresenceMap.DIRTY_UNUSED;

import io.spg99.postgres.wal.Lsn;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.ToIntFunction;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares the dirty blocks of a cache with its source. A dirty block can be evicted only if the source has the same
 * version of it. Callers hold the lock of {@link ClockSweep}.
 */
final class SourceComparison {

    /** Work that cannot wait for a slow source. It runs while the comparison holds no claim. */
    interface WhileWaiting {
        void run() throws IOException;
    }

    /** All parts of the agent log under one name. */
    private static final Logger LOG = LoggerFactory.getLogger(ReadThrough.class);

    /** A comparison that waits for the source looks this often whether the limit has been lowered. */
    private static final long LOOK_AGAIN_MILLIS = 20;

    /** A snapshot is worth its cost if it lets this part of the share go. */
    private static final int SNAPSHOT_SHARE = 4;

    private final Path pgdata;
    private final PresenceMap map;
    private final SwitchableSource source;
    private final CacheLimit limit;
    private final BlockRemover remover;
    private final Duration attemptLimit;

    /** The sizes of the source's files in blocks, once its end is known. */
    private ToIntFunction<RelationFile> sourceSizes = file -> 0;

    /** True from a request that the source has refused until {@link #takeFailure}. */
    private boolean sourceFailed;

    SourceComparison(
            Path pgdata,
            PresenceMap map,
            SwitchableSource source,
            CacheLimit limit,
            BlockRemover remover,
            Duration attemptLimit) {
        this.pgdata = pgdata;
        this.map = map;
        this.source = source;
        this.limit = limit;
        this.remover = remover;
        this.attemptLimit = attemptLimit;
    }

    void setSourceSizes(ToIntFunction<RelationFile> sizes) {
        sourceSizes = sizes;
    }

    /** Returns whether the source has refused a request since the last call. */
    boolean takeFailure() {
        boolean failed = sourceFailed;
        sourceFailed = false;
        return failed;
    }

    /**
     * Free space maps and visibility maps change without a new LSN, so their blocks cannot be compared with the source.
     * The same is true of sequences, which {@link #release} knows by their single block. All of them are small.
     */
    boolean isComparable(int file) {
        return map.file(file).fork() == RelationFile.Fork.MAIN && !map.isSlru(file);
    }

    /**
     * Returns whether a snapshot after this position would let much of the cache go. Blocks without WAL, such as those of
     * unlogged tables, do not count.
     */
    boolean hasManyNewerThan(Lsn end) throws IOException {
        long wanted = limit.shareBlocks() / SNAPSHOT_SHARE + 1;
        for (int file = 0; file < map.files() && wanted > 0; file++) {
            if (map.place(file) == PresenceMap.HERE
                    && isComparable(file)
                    && map.local(file).dirty() > 1) {
                wanted -= countNewer(file, end, wanted);
            }
        }
        return wanted == 0;
    }

    private long countNewer(int file, Lsn end, long most) throws IOException {
        byte[] header = new byte[PageVersion.LSN_END];
        int extent = map.extent(file);
        long newer = 0;
        try (FileChannel channel =
                FileChannel.open(pgdata.resolve(map.file(file).path()), StandardOpenOption.READ)) {
            for (int block = map.nextKnown(file, 0, extent);
                    block < extent && newer < most;
                    block = map.nextKnown(file, block + 1, extent)) {
                if ((map.state(file, block) & ~PresenceMap.USED) == DIRTY_UNUSED
                        && readAt(channel, (long) block * RelationFile.BLOCK, header)
                        && PageVersion.lsn(header, 0).isAfter(end)) {
                    newer++;
                }
            }
        } catch (NoSuchFileException e) {
            LOG.debug("file was removed meanwhile: file={}", map.file(file), e);
        }
        return newer;
    }

    /**
     * Evicts or marks as clean the dirty blocks of which the source has the same version. Blocks are claimed only once
     * the source's copies have arrived, so that no PostgreSQL process waits for the source. The claim for a comparison is
     * {@link PresenceMap#CHECKING}, from which a block that differs goes back to being dirty.
     */
    long release(int file, List<FilePiece> changed, Lsn sourceEnd, boolean evict, WhileWaiting meanwhile)
            throws IOException {
        RelationFile name = map.file(file);
        long done = 0;
        try (FileChannel channel = FileChannel.open(pgdata.resolve(name.path()), StandardOpenOption.READ)) {
            if (channel.size() <= RelationFile.BLOCK) {
                return 0;
            }
            int inSource = sourceSizes.applyAsInt(name);
            List<FilePiece> candidates = new ArrayList<>();
            for (FilePiece piece : changed) {
                int end = endOfOldEnough(channel, piece.first(), Math.min(piece.end(), inSource), sourceEnd);
                if (end > piece.first()) {
                    candidates.add(new FilePiece(file, piece.first(), end - piece.first()));
                }
            }
            List<List<FilePiece>> requests = FilePiece.requests(candidates);
            List<CompletableFuture<ByteBuffer>> replies = requests.stream()
                    .map(request -> FilePiece.read(request, map, source))
                    .toList();
            for (int i = 0; i < requests.size(); i++) {
                Optional<ByteBuffer> theirs = await(requests.get(i), replies.get(i), meanwhile);
                for (FilePiece piece : theirs.isPresent() ? requests.get(i) : List.<FilePiece>of()) {
                    done += releaseSame(evict, piece, channel, theirs.orElseThrow());
                }
            }
        } catch (NoSuchFileException e) {
            LOG.debug("file was removed meanwhile: file={}", name, e);
        }
        return done;
    }

    /** Takes the source's copy of the piece from {@code reply}, and deals with the blocks that are the same locally. */
    private long releaseSame(boolean evict, FilePiece piece, FileChannel channel, ByteBuffer reply) throws IOException {
        byte[] ours = new byte[RelationFile.BLOCK];
        byte[] theirs = new byte[piece.count() * RelationFile.BLOCK];
        reply.get(theirs);
        long done = 0;
        int next = piece.first();
        while (next < piece.end() && !limit.isLifted()) {
            int claimed = next;
            while (claimed < piece.end() && claimIfSame(piece.file(), claimed, channel, ours, theirs, piece.first())) {
                claimed++;
            }
            if (!evict) {
                for (int block = next; block < claimed; block++) {
                    map.change(piece.file(), block, PresenceMap.FILLING, PresenceMap.READABLE);
                }
                done += claimed - next;
            } else if (claimed > next && remover.remove(piece.file(), next, claimed)) {
                done += claimed - next;
            }
            next = claimed + 1;
        }
        return done;
    }

    /** Returns the end of the last block that is not newer than the source, or {@code first} if there is none. */
    private static int endOfOldEnough(FileChannel channel, int first, int end, Lsn sourceEnd) throws IOException {
        byte[] header = new byte[PageVersion.LSN_END];
        int last = first;
        for (int block = first; block < end; block++) {
            if (readAt(channel, (long) block * RelationFile.BLOCK, header)
                    && !PageVersion.lsn(header, 0).isAfter(sourceEnd)) {
                last = block + 1;
            }
        }
        return last;
    }

    private boolean claimIfSame(int file, int block, FileChannel channel, byte[] ours, byte[] theirs, int theirFirst)
            throws IOException {
        if (!map.change(file, block, DIRTY_UNUSED, PresenceMap.CHECKING)) {
            return false;
        }
        int outcome = DIRTY_UNUSED;
        try {
            if (readAt(channel, (long) block * RelationFile.BLOCK, ours)
                    && PageVersion.same(ours, 0, theirs, (block - theirFirst) * RelationFile.BLOCK)) {
                outcome = PresenceMap.FILLING;
            }
        } finally {
            map.change(file, block, PresenceMap.CHECKING, outcome);
        }
        return outcome == PresenceMap.FILLING;
    }

    /** Returns empty if the source did not deliver the blocks. */
    private Optional<ByteBuffer> await(
            List<FilePiece> request, CompletableFuture<ByteBuffer> reply, WhileWaiting meanwhile) throws IOException {
        int file = request.getFirst().file();
        int first = request.getFirst().first();
        try {
            return Optional.of(awaitInSteps(reply, meanwhile))
                    .filter(bytes -> bytes.remaining() == FilePiece.blocks(request) * RelationFile.BLOCK);
        } catch (ExecutionException e) {
            sourceFailed = true;
            LOG.debug("changed blocks are not in the source: file={} first={}", map.file(file), first, e);
            return Optional.empty();
        } catch (TimeoutException e) {
            throw new IOException("source does not answer: file=" + map.file(file), e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted", e);
        }
    }

    private ByteBuffer awaitInSteps(CompletableFuture<ByteBuffer> reply, WhileWaiting meanwhile)
            throws IOException, ExecutionException, InterruptedException, TimeoutException {
        long began = System.nanoTime();
        while (true) {
            try {
                return reply.get(LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
            } catch (TimeoutException e) {
                if (System.nanoTime() - began >= attemptLimit.toNanos()) {
                    throw e;
                }
                meanwhile.run();
            }
        }
    }

    /** Returns false if the file ends too early. */
    private static boolean readAt(FileChannel channel, long position, byte[] into) throws IOException {
        ByteBuffer buffer = ByteBuffer.wrap(into);
        while (buffer.hasRemaining()) {
            if (channel.read(buffer, position + buffer.position()) < 0) {
                return false;
            }
        }
        return true;
    }
}
