package io.spg99.compute.generation;

import io.spg99.compute.ComputeMessage;
import io.spg99.compute.limit.WriteLimits;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.statement.StatementInterrupts;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.pageserver.ReplayCost;
import io.spg99.storage.pageserver.SnapshotPlan;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The commands that a Database actor sends to a generation, its child. A generation begins to prepare when it is
 * spawned.
 */
public sealed interface GenerationCommand extends ComputeMessage {

    /**
     * Starts the recovery, because the Safekeepers have promised. Answers: the other {@link GenerationEvent}s. Only the
     * first such command counts.
     */
    record Recover(Recovery recovery) implements GenerationCommand {}

    /**
     * Tells a candidate that the writer is gone and the Safekeepers have promised. It replays up to exactly the end of
     * {@code recovery}, and then takes over. Answers: as for Recover.
     */
    record TakeOver(Recovery recovery) implements GenerationCommand {}

    /** Store the prewarm list for a candidate that is about to be prepared. No answer. */
    enum ShareHot implements GenerationCommand {
        INSTANCE
    }

    /** Store a prewarm list with all the blocks in use, for the standby. No answer. */
    enum ShareWorkingSet implements GenerationCommand {
        INSTANCE
    }

    /**
     * Tells a standby each second how far its timeline has come. No answer.
     *
     * @param end      the quorum position
     * @param sources  the Safekeepers that serve the WAL, best first
     * @param snapshot the end of the newest snapshot
     */
    record TimelineAt(Lsn end, List<WalSource> sources, Lsn snapshot) implements GenerationCommand {

        public TimelineAt {
            sources = List.copyOf(sources);
        }
    }

    /**
     * Prepare for a HandOver that may come soon, so that it is quick. Answer: {@link GenerationEvent.HandOverPrepared}.
     */
    enum PrepareHandOver implements GenerationCommand {
        INSTANCE
    }

    /**
     * Says that the newest snapshot ends at {@code end}.
     *
     * @param progress present if the Pageserver makes progress
     * @param plan comes with the progress, unless the writer must make many checkpoints
     */
    record SnapshotPublished(Lsn end, Optional<ReplayCost> progress, Optional<SnapshotPlan> plan)
            implements GenerationCommand {

        public SnapshotPublished(Lsn end) {
            this(end, Optional.empty(), Optional.empty());
        }
    }

    /**
     * Make a checkpoint, at which a snapshot for a branch can end. Answer, if it serves:
     * {@link GenerationEvent.Checkpointed}.
     */
    enum Checkpoint implements GenerationCommand {
        INSTANCE
    }

    /** The database's limits have changed. No answer. */
    record SetLimits(WriteLimits limits) implements GenerationCommand {}

    /**
     * Tells a node that counts memory which database has been idle longest. No answer.
     *
     * @param when empty if the database must not be stopped early
     */
    record LastUsed(Optional<Instant> when) implements GenerationCommand {}

    /** Refuses or ends the move of a {@link GenerationEvent.MoveWanted} that names a target. No answer. */
    enum Stay implements GenerationCommand {
        INSTANCE
    }

    /**
     * Prove that the writer could commit. Answer: {@link GenerationEvent.Probed} when the probe has
     * passed, and at once if an earlier probe is still running.
     */
    enum Probe implements GenerationCommand {
        INSTANCE
    }

    /** A customer waits for a start that may have begun as a background wake. No answer. */
    enum CustomerWaits implements GenerationCommand {
        INSTANCE
    }

    /** Sample the load often again: the server is in use, but its last {@link GenerationEvent.Load} is old. */
    enum Attend implements GenerationCommand {
        INSTANCE
    }

    /**
     * Read the server's statistics. Answer: {@link GenerationEvent.Figures}, if the generation serves and is not too
     * busy.
     */
    enum Measure implements GenerationCommand {
        INSTANCE
    }

    /**
     * Poll the tenant's statements. Answers, if it serves: {@link GenerationEvent.Executed}, if there is anything new,
     * then {@link GenerationEvent.Running}.
     *
     * @param cancel the orders for {@link StatementInterrupts}
     */
    record LookAtStatements(List<String> cancel) implements GenerationCommand {
        public LookAtStatements {
            cancel = List.copyOf(cancel);
        }
    }

    /**
     * Answers {@link GenerationEvent.Logins}.
     *
     * @param saved whether the catalog has that batch
     */
    record LoginsSaved(long batch, boolean saved) implements GenerationCommand {}

    /**
     * Claim and start the scheduled jobs that are due. Answer, if the generation serves: {@link GenerationEvent.Jobs}.
     *
     * @param number the answer repeats it
     * @param since when jobs were turned on; earlier times are not made up for
     */
    record RunJobs(long number, Instant since) implements GenerationCommand {}

    /** The catalog has a time that is no later than that of this {@link GenerationEvent.Jobs}. */
    record JobsSaved(long report, boolean jobsAreOn) implements GenerationCommand {}

    /**
     * Stop for a candidate that waits to take over. No client uses the server any more. It ends as soon as two
     * Safekeepers have its last WAL, without a checkpoint, which nobody would read. It saves no shutdown state, and its
     * directory is removed later, when the machine is less busy. Answers: {@link GenerationEvent.HandedOver} and Ended.
     */
    enum HandOver implements GenerationCommand {
        INSTANCE
    }

    /**
     * Vacuum and analyze the tables that are overdue, because the database is about to sleep. Answers, if the generation
     * serves: {@link GenerationEvent.Busy} every few seconds, then {@link GenerationEvent.Maintained}.
     */
    enum Maintain implements GenerationCommand {
        INSTANCE
    }

    /** Let the Stop that follows spend a few seconds on the tables that are overdue. No answer. */
    enum MaintainAtStop implements GenerationCommand {
        INSTANCE
    }

    /** A client needs the database: end the work of Maintain or MaintainAtStop at once. No answer. */
    enum EndMaintenance implements GenerationCommand {
        INSTANCE
    }

    /**
     * Stop cleanly: fast shutdown, all WAL to the Safekeepers, directory removed. Answer:
     * {@link GenerationEvent.Ended}.
     */
    enum Stop implements GenerationCommand {
        INSTANCE
    }

    /** Stop at once: no checkpoint, no waiting for anybody, directory removed. Answer: {@link GenerationEvent.Ended}. */
    enum Kill implements GenerationCommand {
        INSTANCE
    }

    /** The generation actor's own timers and adapted replies. */
    sealed interface Private extends GenerationCommand permits InternalCommand {}
}
