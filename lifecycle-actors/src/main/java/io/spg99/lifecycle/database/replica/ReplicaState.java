package io.spg99.lifecycle.database.replica;

import io.spg99.compute.replica.Replica;
import io.spg99.compute.replica.ReplicaEvent;
import io.spg99.compute.replica.ReplicaHost;
import io.spg99.compute.spec.GenerationSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * What {@link Replicas} knows of one replica. A replica is starting until its first report, and then serves until it is
 * retired. A retired replica only finishes its transactions.
 *
 * @param writer  the generation for which it was started
 * @param agent   empty until its node has answered
 * @param heardAt the time of its last report, or else of its start
 * @param waitedAt when it last said that it awaits the end of a transaction
 */
record ReplicaState(
        String id,
        GenerationSpec writer,
        ActorRef<ReplicaHost.Begin> host,
        Instant startedAt,
        Optional<ActorRef<Replica.Command>> agent,
        Optional<ReplicaEvent.Replayed> report,
        Instant heardAt,
        Optional<Instant> retiredAt,
        Optional<Instant> waitedAt) {

    private static final Duration BEGIN_LIMIT = Duration.ofSeconds(5);

    /** A start replays all WAL since the newest snapshot. */
    private static final Duration START_LIMIT = Duration.ofMinutes(10);

    private static final Duration SILENCE_LIMIT = Duration.ofSeconds(20);

    /** A replica reports ten times a second. A longer gap than this counts as lag. */
    private static final Duration USUAL_SILENCE = Duration.ofSeconds(1);

    /** The Safekeepers may have removed WAL that has not arrived after this time. */
    private static final Duration RECEIVE_LIMIT = Duration.ofSeconds(30);

    static ReplicaState starting(String id, GenerationSpec writer, ActorRef<ReplicaHost.Begin> host, Instant now) {
        return new ReplicaState(
                id, writer, host, now, Optional.empty(), Optional.empty(), now, Optional.empty(), Optional.empty());
    }

    ReplicaState begun(ActorRef<Replica.Command> actor) {
        return new ReplicaState(id, writer, host, startedAt, Optional.of(actor), report, heardAt, retiredAt, waitedAt);
    }

    ReplicaState waiting(Instant now) {
        return new ReplicaState(id, writer, host, startedAt, agent, report, heardAt, retiredAt, Optional.of(now));
    }

    ReplicaState reported(ReplicaEvent.Replayed replayed, Instant now) {
        return new ReplicaState(id, writer, host, startedAt, agent, Optional.of(replayed), now, retiredAt, waitedAt);
    }

    ReplicaState retired(Instant now) {
        return new ReplicaState(id, writer, host, startedAt, agent, report, heardAt, Optional.of(now), waitedAt);
    }

    boolean isStarting() {
        return report.isEmpty();
    }

    /** Another replica would wait for the same transaction. */
    boolean awaitsTransaction(Instant now) {
        return isStarting()
                && waitedAt.filter(at -> at.plus(SILENCE_LIMIT).isAfter(now)).isPresent();
    }

    boolean isServing() {
        return report.isPresent() && retiredAt.isEmpty();
    }

    boolean isOlderThan(Duration age, Instant now) {
        return startedAt.plus(age).isBefore(now);
    }

    void tell(Replica.Command command) {
        agent.ifPresent(actor -> actor.tell(command));
    }

    /** The replica must have reported. A frozen replica lags even if the writer is idle. */
    Duration lag(QuorumTimes quorum, Instant now) {
        Duration reported = quorum.lagOf(report.orElseThrow().replayed(), heardAt);
        return isSilentFor(USUAL_SILENCE, now) ? reported.plus(Duration.between(heardAt, now)) : reported;
    }

    boolean getsNoWal(QuorumTimes quorum) {
        return report.filter(last -> quorum.lagOf(last.received(), heardAt).compareTo(RECEIVE_LIMIT) > 0)
                .isPresent();
    }

    /** Returns why the replica must be ended at once, if that is so. */
    Optional<String> failure(Instant now) {
        if (agent.isEmpty() && isOlderThan(BEGIN_LIMIT, now)) {
            return Optional.of("its node does not answer");
        }
        if (isStarting()) {
            return isOlderThan(START_LIMIT, now) && !awaitsTransaction(now)
                    ? Optional.of("it has not caught up in time")
                    : Optional.empty();
        }
        if (isSilentFor(SILENCE_LIMIT, now)) {
            return Optional.of("its server does not answer");
        }
        long backlogMb =
                report.orElseThrow().received().minus(report.orElseThrow().replayed()) >> 20;
        return backlogMb > writer.profile().cacheLimitMb()
                ? Optional.of("the WAL that waits for replay exceeds the cache limit of its profile")
                : Optional.empty();
    }

    private boolean isSilentFor(Duration time, Instant now) {
        return heardAt.plus(time).isBefore(now);
    }
}
