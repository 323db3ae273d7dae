package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;

/**
 * Refuses to recover a platform that still runs, as far as that can be seen: a seed node answers, or the WAL in the
 * bucket grows. A platform that is idle or only read writes too little, so the operator is asked as well.
 */
final class SignsOfLife {

    /** A database that commits at least every 10 s makes its archive grow within this time. */
    private static final Duration QUIET = Duration.ofSeconds(15);

    private static final Duration LOOK_EVERY = Duration.ofMillis(500);

    /** The catalog and the databases with the latest commits are watched. */
    private static final int MOST_WATCHED = 8;

    private SignsOfLife() {}

    /** @throws UserError if something listens at the address of a control node */
    static void requireNoSeed(PlatformSite site) {
        site.node().stream()
                .flatMap(node -> node.seeds().stream())
                .filter(site::answers)
                .findFirst()
                .ifPresent(seed -> {
                    throw running("a node answers at " + seed);
                });
    }

    /**
     * Blocks for as long as a running platform might need to archive the commits after those in the report.
     *
     * @throws UserError if the bucket has received WAL since the report
     */
    static void requireQuiet(ObjectStore bucket, RecoveryReport report, Consumer<String> say) throws IOException {
        List<DatabaseAssessment> watched = report.all()
                .filter(assessment -> assessment.reach().isPresent())
                .sorted(Comparator.comparing((DatabaseAssessment assessment) ->
                                !assessment.owner().equals(CatalogSurvey.SYSTEM))
                        .thenComparing(SignsOfLife::lastCommit, Comparator.reverseOrder()))
                .limit(MOST_WATCHED)
                .toList();
        Instant last = watched.stream()
                .map(SignsOfLife::lastCommit)
                .max(Comparator.naturalOrder())
                .orElseThrow();
        Duration left = Duration.between(Instant.now(), last.plus(QUIET));
        long quietAt = System.nanoTime() + Math.clamp(left.toSeconds() + 1, 0, QUIET.toSeconds()) * 1_000_000_000;
        if (left.isPositive()) {
            say.accept("The last commit is only seconds old. Watching whether the platform still writes …");
        }
        requireUnchanged(bucket, watched);
        while (left.isPositive() && System.nanoTime() - quietAt < 0) {
            LockSupport.parkNanos(LOOK_EVERY.toNanos());
            requireUnchanged(bucket, watched);
        }
    }

    /**
     * Blocks until a platform that runs unnoticed has stopped acknowledging commits. Call it after the recovery is
     * stored. A node without the bucket hears of that from the others, and so up to one interval later.
     */
    static void awaitFence(Consumer<String> say) {
        Duration wait = RecoveryRecords.WATCH_INTERVAL.plus(RecoveryRecords.WATCH_VALIDITY);
        say.accept(
                "Waiting %d s, until former nodes that still run accept no more commits …".formatted(wait.toSeconds()));
        long end = System.nanoTime() + wait.toNanos();
        while (end - System.nanoTime() > 0) {
            LockSupport.parkNanos(end - System.nanoTime());
        }
    }

    private static Instant lastCommit(DatabaseAssessment assessment) {
        return assessment
                .reach()
                .flatMap(DatabaseAssessment.Reach::lastCommitAt)
                .orElse(Instant.EPOCH);
    }

    private static void requireUnchanged(ObjectStore bucket, List<DatabaseAssessment> watched) throws IOException {
        for (DatabaseAssessment assessment : watched) {
            DatabaseAssessment.Reach reach = assessment.reach().orElseThrow();
            TimelineBase timeline = reach.timeline();
            WalArchive archive = new WalArchive(bucket, timeline.timeline(), timeline.segmentSize());
            if (archive.end(timeline).end().isAfter(reach.end())) {
                throw running("it is writing to the bucket");
            }
        }
    }

    private static UserError running(String sign) {
        return new UserError(("the platform seems to be running, because %s. Nothing was changed. Stop all its nodes"
                        + " first, or test the backup with --check; --force skips this test")
                .formatted(sign));
    }
}
