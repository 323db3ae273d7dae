package io.spg99.pageserver.settings;

import io.spg99.postgres.confinement.Confinement;
import java.time.Duration;

/**
 * The settings of a Pageserver.
 *
 * @param workers the most redo workers that run long replays on this node at once; as many again run short ones
 * @param sharedBuffersMb the shared buffers of each replay
 * @param redoDeadline the time limit of one replay. After it, the replay is killed and retried with twice the time
 * @param cacheLimit the bytes of the previous snapshot that one replay may have on disk before it evicts unchanged
 *     blocks
 * @param walForSnapshot the bytes of a running writer's WAL after which a snapshot is worthwhile
 * @param mostAge the age after which any amount of a running writer's WAL becomes a snapshot, if it has a checkpoint
 * @param delay the pause before work begins, because a start may have made it due, and should not have to share the
 *     machine
 * @param bootLimit how long due work waits for a generation that is starting
 * @param retryAfter the pause before a timeline's failed work is retried
 * @param retention how long older snapshots, and layers that no snapshot refers to, are kept
 * @param maxWalForSnapshot the longest gap between two snapshots, in bytes of WAL
 */
public record PageserverSettings(
        int workers,
        int sharedBuffersMb,
        Duration redoDeadline,
        long cacheLimit,
        long walForSnapshot,
        Duration mostAge,
        Duration delay,
        Duration bootLimit,
        Duration retryAfter,
        Duration retention,
        Confinement confinement,
        long maxWalForSnapshot) {

    public PageserverSettings withConfinement(Confinement chosen) {
        return with(redoDeadline, walForSnapshot, retention, chosen, maxWalForSnapshot);
    }

    public PageserverSettings withWalForSnapshot(long bytes) {
        return with(redoDeadline, bytes, retention, confinement, maxWalForSnapshot);
    }

    public PageserverSettings withMaxWalForSnapshot(long bytes) {
        return with(redoDeadline, walForSnapshot, retention, confinement, bytes);
    }

    public PageserverSettings withRetention(Duration time) {
        return with(redoDeadline, walForSnapshot, time, confinement, maxWalForSnapshot);
    }

    public PageserverSettings withRedoDeadline(Duration time) {
        return with(time, walForSnapshot, retention, confinement, maxWalForSnapshot);
    }

    public static PageserverSettings defaults() {
        return new PageserverSettings(
                2,
                64,
                Duration.ofMinutes(10),
                2L << 30,
                8L << 20,
                Duration.ofMinutes(10),
                Duration.ofMillis(1500),
                Duration.ofSeconds(30),
                Duration.ofSeconds(10),
                Duration.ofMinutes(10),
                Confinement.DEFAULT,
                0);
    }

    private PageserverSettings with(
            Duration newRedoDeadline,
            long newWalForSnapshot,
            Duration newRetention,
            Confinement newConfinement,
            long newMaxWalForSnapshot) {
        return new PageserverSettings(
                workers,
                sharedBuffersMb,
                newRedoDeadline,
                cacheLimit,
                newWalForSnapshot,
                mostAge,
                delay,
                bootLimit,
                retryAfter,
                newRetention,
                newConfinement,
                newMaxWalForSnapshot);
    }
}
