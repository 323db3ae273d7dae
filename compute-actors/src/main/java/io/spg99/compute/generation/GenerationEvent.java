package io.spg99.compute.generation;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.base.message.MessageBounds;
import io.spg99.compute.ComputeMessage;
import io.spg99.compute.job.JobReport;
import io.spg99.compute.limit.ContentsReport;
import io.spg99.compute.log.LogLine;
import io.spg99.compute.slot.SlotReport;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.statement.InterruptedSession;
import io.spg99.compute.statement.RunningStatement;
import io.spg99.compute.statement.StatementFigures;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.safekeeper.WriterAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/** What a generation reports to its owner. */
public sealed interface GenerationEvent extends ComputeMessage {

    int generation();

    /** The generation waits in the start queue, and its deadlines have not begun. Repeated every few seconds. */
    record InLine(int generation) implements GenerationEvent {}

    /**
     * The generation's node has no memory for it yet, and its deadlines have not begun. Repeated twice a second.
     *
     * @param tooLarge whether it would not fit even on the empty node
     */
    record AwaitsRoom(int generation, String reason, boolean tooLarge) implements GenerationEvent {
        public AwaitsRoom {
            reason = MessageBounds.text(reason);
        }
    }

    /** The writer's node is full, and asks that the database sleeps if it is idle. */
    record SleepWanted(int generation) implements GenerationEvent {}

    /**
     * The writer's node lacks memory or CPU time. It repeats this while it wants the writer to move.
     *
     * @param bytes the memory that the writer is charged
     * @param target the name of the node that has CPU time for it; empty if the node lacks memory
     */
    record MoveWanted(int generation, long bytes, Optional<String> target) implements GenerationEvent {
        public MoveWanted {
            target = Objects.requireNonNullElse(target, Optional.empty());
        }
    }

    /**
     * PostgreSQL ended recovery on its TLI and takes connections: the Safekeepers may attach.
     *
     * @param changesRoles whether the agent still has to apply shared roles
     */
    record Accepting(int generation, WriterAddress writer, boolean changesRoles) implements GenerationEvent {}

    /**
     * The managed configuration (role, database, guard) is applied. Together with the quorum's Following, this makes
     * the generation ready.
     *
     * @param version the value for {@link GenerationSpec#configured} from now on
     * @param phases how long each phase of the start took, in order: {@code image}, {@code wal}, {@code postgres} (from
     *     exec to accepting), and {@code configure} if the configuration had to be checked
     */
    record Configured(int generation, int version, Map<String, Duration> phases) implements GenerationEvent {}

    /**
     * The progress of a candidate, which reports it regularly.
     *
     * @param received the end of the WAL that has arrived
     * @param replayed the end of the WAL that is known to be replayed; zero until that is known
     * @param readable where it accepts read-only connections, once it does
     */
    record Followed(int generation, Lsn received, Lsn replayed, Optional<WriterAddress> readable)
            implements GenerationEvent {}

    /**
     * The preparation for a HandOver has ended. If it has failed, the HandOver only takes longer.
     *
     * @param oldestTransaction the age of the oldest client transaction; empty if there is none, or if it is not known
     * @param mayLose whether a handoff would empty an unlogged table or end a consumer's connection, or that is not known
     */
    record HandOverPrepared(int generation, Optional<Duration> oldestTransaction, boolean mayLose)
            implements GenerationEvent {

        public HandOverPrepared(int generation, Optional<Duration> oldestTransaction) {
            this(generation, oldestTransaction, false);
        }
    }

    /**
     * Answers HandOver. Either two Safekeepers have every commit, and anything that PostgreSQL still writes is
     * discarded, or PostgreSQL has ended.
     */
    record HandedOver(int generation) implements GenerationEvent {}

    /** The generation is still doing maintenance, or is making progress with a stop. Its owner should keep waiting. */
    record Busy(int generation) implements GenerationEvent {}

    /** The checkpoint of {@link GenerationCommand.Checkpoint} has ended or failed. */
    record Checkpointed(int generation) implements GenerationEvent {}

    /**
     * Answers {@link GenerationCommand.Probe}.
     *
     * @param stage          what the probe is waiting for
     * @param wantsCpu       whether a process that the probe may be waiting for is running or waits for a CPU
     * @param waitsForBlocks whether a process waits for the Pageserver or object storage
     */
    record Probed(int generation, Stage stage, boolean wantsCpu, boolean waitsForBlocks) implements GenerationEvent {

        /** The stages in their order. */
        public enum Stage {
            LOGIN,
            DISK,
            FLUSH,
            SAFEKEEPERS,
            PASSED
        }
    }

    /** The work of {@link GenerationCommand.Maintain} has ended, whether or not it is complete. */
    record Maintained(int generation) implements GenerationEvent {}

    /**
     * The resources that the server uses. A serving generation sends this every second while it is used, and seldom
     * otherwise.
     *
     * @param cpu processor time of all its processes since it started
     * @param memory the private memory of its processes in bytes, without {@code shared_buffers}
     * @param misses blocks that reads have waited for since it started
     * @param evicted blocks that its cache has evicted since it started
     * @param wantsSnapshot whether its cache or the time of a recovery needs a new snapshot
     * @param recovery the estimated time of a recovery
     * @param checkpoint where the last checkpoint record begins
     * @param checkpointHangs whether the agent's checkpoint has been running for far too long
     * @param walEnd the end of its WAL; empty until it has written some
     * @param localDisk bytes that it takes on its node's disk
     * @param heldBack why the node lets it use less than it wants, in the platform's words
     * @param withheldCpu about how much more processor time it would have used since it started, had the node let it
     * @param contents empty from an earlier release
     */
    record Load(
            int generation,
            Duration cpu,
            long memory,
            long misses,
            long evicted,
            boolean wantsSnapshot,
            Optional<Duration> recovery,
            Optional<Lsn> checkpoint,
            boolean checkpointHangs,
            Optional<Lsn> walEnd,
            long localDisk,
            Optional<String> heldBack,
            Duration withheldCpu,
            Optional<ContentsReport> contents)
            implements GenerationEvent {
        /** The reason is a sentence or two, in a cell of a table. */
        public static final int HELD_BACK_BYTES = 300;

        public Load {
            heldBack = heldBack.map(reason -> MessageBounds.text(reason, HELD_BACK_BYTES));
        }
    }

    /** The logical slots. A writer with logical replication sends this every few seconds, and before an orderly end. */
    record Slots(int generation, SlotReport report) implements GenerationEvent {}

    /** The tenant's new lines of the server's log, in order. They are sent at most once a second, and before Ended. */
    record Logged(int generation, List<LogLine> lines) implements GenerationEvent {
        public Logged {
            lines = List.copyOf(lines);
        }
    }

    /**
     * The statistics of the tenant's statements since the last report. They are sent once a minute, on request, and
     * before a clean stop.
     */
    record Executed(int generation, List<StatementFigures> statements) implements GenerationEvent {
        public Executed {
            statements = List.copyOf(statements);
        }
    }

    /**
     * The statements that the tenant's sessions are running; answers {@link GenerationCommand.LookAtStatements}.
     *
     * @param total also counts those that are not listed; a node of release 0.6.0 sends 0
     * @param cancelled for each statement that was to be cancelled, whether it was still running
     * @param interrupted the sessions of those that were; a node of release 0.6.0 sends none
     */
    record Running(
            int generation,
            List<RunningStatement> statements,
            int total,
            Map<String, Boolean> cancelled,
            Map<String, InterruptedSession> interrupted)
            implements GenerationEvent {
        public Running {
            statements = List.copyOf(statements);
            cancelled = Map.copyOf(cancelled);
            interrupted = Map.copyOf(Objects.requireNonNullElse(interrupted, Map.of()));
        }
    }

    /**
     * The server's cumulative statistics, in answer to {@link GenerationCommand.Measure}. A server that has begun
     * without its predecessor's statistics counts from zero.
     *
     * @param commits those in the owner's database, which also holds for rollbacks and blocks
     * @param bufferReads blocks that were not in PostgreSQL's buffers
     * @param serverConnections the current connections to the owner's database
     * @param walEnd end of its WAL
     * @param commitWait the time until two Safekeepers had the last WAL they were sent; empty if they were sent none
     *     lately
     * @param cacheHits blocks that reads found on the local disk; hits and misses count from the server's start
     * @param cacheWaited the total wait of the reads that missed
     */
    record Figures(
            int generation,
            long commits,
            long rollbacks,
            long bufferHits,
            long bufferReads,
            int serverConnections,
            Lsn walEnd,
            Optional<Duration> commitWait,
            long cacheHits,
            long cacheMisses,
            Duration cacheWaited)
            implements GenerationEvent {}

    /**
     * Of the roles in {@code scope}, exactly these may log in beside the owner. A generation that lasts sends all its logins
     * once, in batches, and then those that change. Answer: {@link GenerationCommand.LoginsSaved}.
     *
     * @param batch counts from 1
     * @param subscribed whether the database has an enabled subscription
     * @param subscriptions the names of those that have a source
     */
    record Logins(
            int generation,
            List<Login> logins,
            LoginScope scope,
            long batch,
            boolean subscribed,
            List<String> subscriptions)
            implements GenerationEvent {
        public Logins {
            logins = List.copyOf(logins);
            subscriptions = List.copyOf(subscriptions);
        }

        public GenerationCommand answer(boolean saved) {
            return new GenerationCommand.LoginsSaved(batch, saved);
        }
    }

    /**
     * The result of a poll of the scheduled jobs. Only a writer whose jobs are in use sends it.
     *
     * @param number counts from 1
     * @param answers the number of the last {@link GenerationCommand.RunJobs} that is done; 0 if there was none
     * @param awaited whether sessions wait for the answer, which is {@link GenerationCommand.JobsSaved}
     */
    record Jobs(int generation, long number, long answers, boolean awaited, JobReport report)
            implements GenerationEvent {}

    /**
     * A role with a password.
     *
     * @param verifier   in PostgreSQL's form, for SCRAM-SHA-256; a secret
     * @param validUntil seconds since 1970; empty for no end
     */
    record Login(String role, String verifier, Optional<Long> validUntil) {

        public static Login of(RoleLogin login) {
            return new Login(login.role(), login.verifier(), login.validUntil());
        }

        @Override
        public String toString() {
            return "Login[role=" + role + "]";
        }
    }

    /**
     * The last event. No process of this generation is left. Its files are deleted in the background.
     *
     * @param orderly true if the server shut down cleanly on request
     * @param reason  what happened, for {@code last_error} and the log; no secrets
     * @param lacksBuild whether the node lacks the timeline's PostgreSQL build
     * @param failedWarm whether a start on kept files has failed. Those are gone now, so the next start is cold
     * @param contents empty if the tenant may have changed the database later than a report could say
     */
    record Ended(
            int generation,
            boolean orderly,
            String reason,
            boolean lacksBuild,
            @JsonInclude(JsonInclude.Include.NON_DEFAULT) boolean failedWarm,
            @JsonInclude(JsonInclude.Include.NON_ABSENT) Optional<ContentsReport> contents)
            implements GenerationEvent {

        public Ended {
            reason = MessageBounds.text(reason);
        }

        public Ended(int generation, boolean orderly, String reason) {
            this(generation, orderly, reason, false, false, Optional.empty());
        }
    }
}
