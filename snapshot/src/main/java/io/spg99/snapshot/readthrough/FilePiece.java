package io.spg99.snapshot.readthrough;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Consecutive blocks of one file.
 *
 * @param file the file's index in the {@link PresenceMap}
 */
record FilePiece(int file, int first, int count) {

    /** Returns the number of blocks in all of the pieces. */
    static int blocks(List<FilePiece> pieces) {
        return pieces.stream().mapToInt(FilePiece::count).sum();
    }

    /** Divides pieces, in their order, into requests of {@link ReadThrough#MOST_BLOCKS}. The last may be smaller. */
    static List<List<FilePiece>> requests(List<FilePiece> pieces) {
        List<List<FilePiece>> requests = new ArrayList<>();
        int room = 0;
        for (FilePiece piece : pieces) {
            int first = piece.first();
            while (first < piece.end()) {
                if (room == 0) {
                    requests.add(new ArrayList<>());
                    room = ReadThrough.MOST_BLOCKS;
                }
                int count = Math.min(room, piece.end() - first);
                requests.getLast().add(new FilePiece(piece.file(), first, count));
                first += count;
                room -= count;
            }
        }
        return requests;
    }

    /** Makes one attempt, which fails after {@code limit}, or if the source gives another number of blocks. */
    static CompletableFuture<ByteBuffer> read(
            List<FilePiece> request, PresenceMap map, BlockSource source, Duration limit) {
        int expected = blocks(request) * RelationFile.BLOCK;
        return read(request, map, source)
                .copy()
                .orTimeout(limit.toMillis(), TimeUnit.MILLISECONDS)
                .thenApply(content -> {
                    if (content.remaining() != expected) {
                        throw new IllegalStateException("source gave other blocks: expectedBytes=" + expected
                                + " actual=" + content.remaining());
                    }
                    return content;
                });
    }

    /** Sends one request to the source. Every failure is reported through the result. */
    static CompletableFuture<ByteBuffer> read(List<FilePiece> request, PresenceMap map, BlockSource source) {
        List<BlockRange> ranges = request.stream()
                .map(piece -> new BlockRange(map.file(piece.file()), piece.first(), piece.count()))
                .toList();
        BlockRange first = ranges.getFirst();
        try {
            return (ranges.size() == 1 ? source.read(first.file(), first.first(), first.count()) : source.read(ranges))
                    .toCompletableFuture();
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    int end() {
        return first + count;
    }

    boolean covers(int block) {
        return block >= first && block < end();
    }
}
