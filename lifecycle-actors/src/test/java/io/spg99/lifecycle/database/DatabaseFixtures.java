package io.spg99.lifecycle.database;

import io.spg99.base.time.DeletionTime;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.lifecycle.actor.NoHistories;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.sharding.NodeStates;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.TimelineHistories;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.safekeeper.WalSource;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.apache.pekko.actor.typed.ActorRef;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class DatabaseFixtures {

    private DatabaseFixtures() {}

    public static GenerationEvent.Load load(int generation, Duration cpu, long memory, long misses, long evicted) {
        return new GenerationEvent.Load(
                generation,
                cpu,
                memory,
                misses,
                evicted,
                false,
                Optional.empty(),
                Optional.empty(),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                Duration.ZERO,
                Optional.empty());
    }

    public static GenerationEvent.Load load(
            int generation,
            Duration cpu,
            long memory,
            long misses,
            long evicted,
            boolean wantsSnapshot,
            Optional<Duration> recovery) {
        return new GenerationEvent.Load(
                generation,
                cpu,
                memory,
                misses,
                evicted,
                wantsSnapshot,
                recovery,
                Optional.empty(),
                false,
                Optional.empty(),
                0,
                Optional.empty(),
                Duration.ZERO,
                Optional.empty());
    }

    public static LeaseCommand.Acquire acquire(String gateway, ActorRef<LeaseEvent> replyTo) {
        return new LeaseCommand.Acquire(gateway, false, Optional.empty(), replyTo);
    }

    public static Database.Delete delete(boolean force, ActorRef<DatabaseReply> replyTo) {
        return new Database.Delete(force, false, false, Optional.empty(), replyTo);
    }

    public static Database.Points points(PointRequest request, ActorRef<HistoryReply> replyTo) {
        return new Database.Points(request, Optional.empty(), replyTo);
    }

    public static Database.Restore restore(Copy from, ActorRef<DatabaseReply> replyTo) {
        return new Database.Restore(from, List.of(), newTimeline(), replyTo);
    }

    public static TimelineId newTimeline() {
        return SealPlans.id(UUID.randomUUID());
    }

    public static Database.Start start(ActorRef<DatabaseReply> replyTo) {
        return new Database.Start(false, replyTo);
    }

    public static NodeStates nodeStates() {
        return new NodeStates(Set::of, Optional.empty(), (node, build) -> false);
    }

    public static HistoryServices historyServices(TimelineHistories timelines, int recovery, StorageLags lags) {
        return new HistoryServices(
                timelines, recovery, lags, group -> true, DeletionPolicy.FINAL, Optional.empty(), DeletionTime::of);
    }

    public static PageserverReply.Snapshot snapshot(TimelineId timeline, Lsn end, Lsn horizon, long storedBytes) {
        return new PageserverReply.Snapshot(timeline, end, horizon, storedBytes, Optional.empty(), 0);
    }

    public static QuorumEvent.Advanced advanced(
            int generation, WalHistory history, Lsn end, List<WalSource> sources, boolean over) {
        return new QuorumEvent.Advanced(generation, history, end, sources, over, false);
    }

    /** Returns services that refuse every request, as if no Pageserver could ever be reached. */
    public static HistoryServices noHistory() {
        return historyServices(new NoHistories(), 0, unboundLags());
    }

    /** For actors whose lags no registry shows. */
    public static StorageLags unboundLags() {
        return new StorageLags(Clock.systemUTC(), 0, new DatabaseProblems());
    }
}
