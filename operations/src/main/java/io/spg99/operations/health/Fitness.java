package io.spg99.operations.health;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Decides whether a compute node can run databases. Any thread may call it. */
final class Fitness {

    /**
     * Nodes notice the beginning and the end of an outage of the whole bucket at different times. This exceeds that
     * difference, apart from the probe interval. So such an outage takes no node out of a load balancer.
     */
    private static final Duration NOTICING = Duration.ofSeconds(15);

    /** Control nodes repeat their answer with each report. */
    private static final Duration ANSWER_LASTS = SelfCheck.INTERVAL.multipliedBy(3);

    private final HealthSettings settings;

    /** The first and the last of an unbroken series of answers that other nodes can use the bucket. */
    private Instant firstAnswer = Instant.EPOCH;

    private Instant lastAnswer = Instant.EPOCH;

    private boolean isDiskFull;

    Fitness(HealthSettings settings) {
        this.settings = settings;
    }

    synchronized void othersUseObjectStorage(Instant now) {
        if (!isAnswered(now)) {
            firstAnswer = now;
        }
        lastAnswer = now;
    }

    private boolean isAnswered(Instant now) {
        return now.isBefore(lastAnswer.plus(ANSWER_LASTS));
    }

    /** Returns why the node cannot run databases; empty if it can. */
    synchronized Optional<String> judge(List<NodeReport.Disk> disks, ObjectStorageWatch.State storage, Instant now) {
        // Twice the space ends the state, so that it does not change with every file.
        long factor = isDiskFull ? 2 : 1;
        Optional<NodeReport.Disk> full = disks.stream()
                .filter(NodeReport.Disk::hasPostgres)
                .filter(disk -> !disk.isWritable()
                        || disk.freeBytes() < factor * settings.diskFull().on(disk))
                .findFirst();
        isDiskFull = full.isPresent();
        return full.map(disk -> "its %s disk %s"
                        .formatted(disk.name(), disk.isWritable() ? "is full" : "is read-only or hangs"))
                .or(() -> failsAlone(storage, now)
                        ? Optional.of("it cannot use object storage, although other nodes can")
                        : Optional.empty());
    }

    /**
     * If object storage has never worked for a node, the node most likely has wrong settings, and has no clients to
     * lose.
     */
    private boolean failsAlone(ObjectStorageWatch.State storage, Instant now) {
        Duration wait = storage.hasWorked() ? NOTICING.plus(settings.probeInterval()) : Duration.ZERO;
        return storage.storage() == NodeReport.Storage.UNREADABLE
                && isAnswered(now)
                && !lastAnswer.isBefore(firstAnswer.plus(wait));
    }
}
