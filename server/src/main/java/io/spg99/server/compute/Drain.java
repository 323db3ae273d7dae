package io.spg99.server.compute;

import static java.util.concurrent.CompletableFuture.completedStage;

import com.typesafe.config.Config;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.cpu.CpuLoad;
import io.spg99.lifecycle.sharding.Evacuation;
import io.spg99.lifecycle.sharding.NodeStates;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Keeps databases away from this node for as long as there is a reason. Any thread may call it, and no call blocks. */
public final class Drain {

    public enum Reason {
        /** An operator has drained the node. Its databases move away. */
        OPERATOR,
        /** The node cannot run databases at present. It gets no new ones. */
        UNFIT,
        /** The node is shutting down. Its databases move away. */
        STOPPING
    }

    private final Duration drainTimeout;
    private final Duration stopTimeout;
    private final Set<Reason> reasons = EnumSet.noneOf(Reason.class);

    /** Empty on a node without the compute role, and until that role hosts databases. */
    private Optional<DatabaseMoves> moves = Optional.empty();

    private Supplier<CompletionStage<Set<String>>> usedBuilds = () -> completedStage(Set.of());

    /** Present from the first {@link #check} of an operator's drain to its end. */
    private Optional<DrainCheck> check = Optional.empty();

    public Drain(Config config) {
        this.drainTimeout = config.getDuration("spg99.cluster.drain-timeout");
        this.stopTimeout = config.getDuration("spg99.cluster.stop-drain-timeout");
    }

    /** @param catalog returns the PostgreSQL builds of all databases */
    synchronized void control(DatabaseMoves started, Supplier<CompletionStage<Set<String>>> catalog) {
        usedBuilds = catalog;
        moves = Optional.of(started);
        started.set(mode());
    }

    public synchronized void set(Reason reason, boolean applies) {
        if (applies ? reasons.add(reason) : reasons.remove(reason)) {
            moves.ifPresent(started -> started.set(mode()));
        }
        if (!reasons.contains(Reason.OPERATOR)) {
            check = Optional.empty();
        }
    }

    /** Returns how far the operator's drain has come. Call it only during such a drain. */
    public synchronized DrainCheck.Result check() {
        if (moves.isEmpty()) {
            return DrainCheck.Result.FINISHED;
        }
        Instant now = Instant.now();
        if (check.isEmpty()) {
            check = Optional.of(new DrainCheck(usedBuilds, drainTimeout, now));
        }
        NodeStates states = moves.get().states();
        return check.get()
                .check(
                        new DrainCheck.Facts(
                                moves.get().databases(true),
                                states.hasOpenPeer(),
                                states.buildsOnlyHere(),
                                states.databasesWithoutRoom()),
                        now);
    }

    private Evacuation.Mode mode() {
        if (reasons.contains(Reason.STOPPING)) {
            return new Evacuation.Draining(stopTimeout);
        }
        if (reasons.contains(Reason.OPERATOR)) {
            return new Evacuation.Draining(drainTimeout);
        }
        return reasons.isEmpty() ? Evacuation.Intake.OPEN : Evacuation.Intake.CLOSED;
    }

    public synchronized Set<Reason> reasons() {
        return Set.copyOf(reasons);
    }

    /** How many tenant databases are awake on this node. During a drain, that includes all that depend on it. */
    public synchronized int databases() {
        return moves.map(started ->
                        started.databases(mode() instanceof Evacuation.Draining).size())
                .orElse(0);
    }

    /** Returns empty on a node without the compute role, and until that role hosts databases. */
    public synchronized Optional<MemoryLedger> memory() {
        return moves.map(DatabaseMoves::memory);
    }

    /** It is empty like {@link #memory}, and until the load has been measured. */
    public synchronized Optional<CpuLoad> cpu() {
        return moves.flatMap(DatabaseMoves::cpu);
    }

    /** Drains the node for a stop. The result completes or fails within a limit, whether or not all has moved. */
    public synchronized CompletionStage<?> forStop() {
        set(Reason.STOPPING, true);
        return moves.<CompletionStage<?>>map(started -> started.awaitEnd(stopTimeout))
                .orElseGet(() -> completedStage(true));
    }
}
