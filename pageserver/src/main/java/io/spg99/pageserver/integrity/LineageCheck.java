package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.safekeeper.LineageChunks;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Checks the chunks of one timeline's lineage. Blocks. */
record LineageCheck(VerificationPass pass, LineageChunks chunks) {

    private static final String LOST =
            "only a copy of the bucket may still have it; the report ends when it leaves the history";

    /**
     * @param newest the lineage of the history file, read before this call
     * @param needed where the oldest replay begins
     */
    void run(WalHistory newest, Lsn needed) throws IOException {
        List<LineageChunks.Chunk> listed = chunks.list().stream()
                .filter(chunk -> chunk.to().isAfter(needed))
                .toList();
        for (LineageChunks.Chunk chunk : listed) {
            check(chunk);
        }
        Lsn from = LineageChunks.endFrom(listed, needed);
        if (newest.lacks(from)) {
            Lsn to = listed.stream()
                    .map(LineageChunks.Chunk::from)
                    .filter(from::isBefore)
                    .reduce(newest.begin(), Lsn::min);
            reportLost(chunks.prefix(), "a chunk is missing", from, to);
        }
    }

    private void check(LineageChunks.Chunk chunk) throws IOException {
        Optional<ObjectFormats.Problem> original = pass.check(chunk.key(), ObjectFormats.COMPRESSED);
        Optional<ObjectFormats.Problem> copy = pass.check(chunk.copyKey(), ObjectFormats.COMPRESSED);
        if (original.isPresent() && copy.isPresent()) {
            reportLost(chunk.key(), original.get().text(), chunk.from(), chunk.to());
        } else {
            original.ifPresent(problem -> report(chunk.key(), problem, chunk.copyKey()));
            copy.ifPresent(problem -> report(chunk.copyKey(), problem, chunk.key()));
        }
    }

    private void report(String key, ObjectFormats.Problem problem, String twin) {
        pass.report(
                Damage.of(key, Damage.Kind.LINEAGE, problem.text(), Damage.Effect.NONE),
                tools -> tools.restore(key, twin));
    }

    private void reportLost(String key, String problem, Lsn from, Lsn to) {
        String text = "%s, so the WAL from LSN %s to %s cannot be replayed".formatted(problem, from, to);
        pass.report(Damage.of(key, Damage.Kind.LINEAGE, text, Damage.Effect.HISTORY), tools -> LOST);
    }
}
