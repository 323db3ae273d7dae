package io.spg99.lifecycle.database.handoff;

import io.spg99.base.time.ClusterClock;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.spec.Recovery;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.ScaleState;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.children.PoolsChild;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Tells a candidate where the writer's WAL is, and decides when it is close enough behind the writer for a freeze. */
final class CatchUp {

    /** The time that Gateways get to connect to a candidate after it is announced. */
    private static final Duration CONNECT_TIME = Duration.ofMillis(500);

    /** The time that a candidate that has caught up gets to accept read-only connections. */
    private static final Duration READABLE_LIMIT = Duration.ofSeconds(1);

    private final DatabaseContext actor;
    private final Computes computes;
    private final PoolsChild pools;

    /** The WAL history of the running writer, once it has written something. */
    private Optional<QuorumEvent.Advanced> lineage = Optional.empty();

    /** The candidate was told where to begin. */
    private boolean recovering;

    /** Gateways know where the candidate is. */
    private boolean announced;

    /** The earliest time for the freeze. It is empty until the candidate has caught up. */
    private Optional<Instant> notBefore = Optional.empty();

    CatchUp(DatabaseContext actor, Computes computes, PoolsChild pools) {
        this.actor = actor;
        this.computes = computes;
        this.pools = pools;
    }

    void forgetCandidate() {
        recovering = false;
        announced = false;
        notBefore = Optional.empty();
    }

    void forgetWriter() {
        lineage = Optional.empty();
    }

    void onAdvanced(Existing database, QuorumEvent.Advanced advanced) {
        if (!advanced.over()
                && advanced.generation() == database.generation()
                && advanced.history().last().generation() == database.generation()) {
            lineage = Optional.of(advanced);
            if (database.scaleState() == ScaleState.PREPARING) {
                recoverCandidate();
            }
        }
    }

    /** Tells the candidate once where to begin, as soon as that is known. */
    void recoverCandidate() {
        if (!recovering && lineage.isPresent()) {
            recovering = true;
            QuorumEvent.Advanced now = lineage.get();
            computes.tellCandidate(
                    new GenerationCommand.Recover(new Recovery(now.history(), now.end(), now.sources())));
        }
    }

    /** Returns true if the candidate has caught up, and the Gateways have had time to connect to it. */
    boolean onFollowed(GenerationEvent.Followed followed) {
        return caughtUp(followed) && gatewaysHadTime(followed);
    }

    /** Announces the candidate, and returns true once Gateways have had time to connect before the freeze. */
    private boolean gatewaysHadTime(GenerationEvent.Followed followed) {
        Instant now = actor.now();
        if (!announced && followed.readable().isPresent()) {
            announced = true;
            notBefore = Optional.of(now.plus(CONNECT_TIME));
            pools.announce(followed.generation(), followed.readable().get());
        } else if (notBefore.isEmpty()) {
            notBefore = Optional.of(now.plus(READABLE_LIMIT));
        }
        return !now.isBefore(notBefore.get()) || ClusterClock.isAhead(notBefore.get(), now.plus(READABLE_LIMIT));
    }

    private boolean caughtUp(GenerationEvent.Followed followed) {
        Lsn end = lineage.map(QuorumEvent.Advanced::end).orElse(Lsn.ZERO);
        return !followed.replayed().equals(Lsn.ZERO)
                && followed.replayed()
                        .plus(actor.services().handoffTimings().lagLimitBytes())
                        .isAfter(Lsn.max(end, followed.received()));
    }
}
