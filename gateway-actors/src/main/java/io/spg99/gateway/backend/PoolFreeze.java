package io.spg99.gateway.backend;

import io.netty.util.concurrent.Future;
import io.spg99.gateway.lease.GatewayRegistry;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.LeaseHolder;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Keeps new transactions from beginning, and reports when the running ones have ended. The database freezes a pool to
 * switch to another writer, and an administrator can pause it. Both can apply at once.
 */
public final class PoolFreeze {

    private final PoolContext context;
    private final LeaseHolder holder;
    private final PoolConnections connections;
    private final Runnable whenResumed;

    private Optional<LeaseEvent.Frozen> freeze = Optional.empty();
    /** Ends the freeze at its limit, in case the message that ends it is lost. */
    private @Nullable Future<?> freezeLimit;
    /** The counts that the database was last told during this freeze. */
    private int reportedRunning;

    private int reportedPinned;

    /** The number of the last freeze that found all Gateways drained, unless transactions have resumed since. */
    private int quietFreeze;

    private boolean paused;
    /** PAUSE commands that wait until nothing runs and nothing is pinned. */
    private final List<CompletableFuture<Boolean>> pendingPauses = new ArrayList<>();

    /** @param whenResumed runs when a freeze or a pause has ended, and the other does not apply */
    PoolFreeze(
            PoolContext context,
            LeaseHolder holder,
            PoolConnections connections,
            boolean paused,
            Runnable whenResumed) {
        this.context = context;
        this.holder = holder;
        this.connections = connections;
        this.paused = paused;
        this.whenResumed = whenResumed;
    }

    /** Whether no transaction may begin, for either reason. */
    public boolean holdsTransactions() {
        return paused || freeze.isPresent();
    }

    boolean isFrozen() {
        return freeze.isPresent();
    }

    boolean isPaused() {
        return paused;
    }

    /** Whether no Gateway has run a transaction on the writer since this freeze began. The end of the lease keeps that. */
    public boolean hasHeldSince(int number) {
        return number > 0 && number == quietFreeze;
    }

    // ---- by the database

    void freeze(LeaseEvent.Frozen next) {
        clear();
        freeze = Optional.of(next);
        quietFreeze = next.allDrained() ? next.freeze() : 0;
        freezeLimit = context.loop()
                .schedule(() -> resume(next.freeze()), next.limit().toMillis(), TimeUnit.MILLISECONDS);
        reportedRunning = -1;
        reportDraining();
    }

    /** Ends the freeze of this number or an earlier one. */
    void resume(int number) {
        if (freeze.filter(current -> current.freeze() <= number).isPresent()) {
            quietFreeze = 0;
            clear();
            resumeUnlessHeld();
        }
    }

    /** Forgets the freeze without resuming sessions, because the lease that it applied to has ended. */
    void clear() {
        freeze = Optional.empty();
        if (freezeLimit != null) {
            freezeLimit.cancel(false);
            freezeLimit = null;
        }
    }

    // ---- by an administrator

    /** @param drained gets true when nothing runs or is pinned; false at the limit, which also ends the pause */
    void pause(Duration limit, CompletableFuture<Boolean> drained) {
        paused = true;
        pendingPauses.add(drained);
        context.loop().schedule(() -> onPauseLimit(drained), limit.toMillis(), TimeUnit.MILLISECONDS);
        reportDraining();
    }

    private void onPauseLimit(CompletableFuture<Boolean> drained) {
        if (drained.complete(false)) {
            pendingPauses.removeIf(CompletableFuture::isDone);
            unpause();
        }
    }

    void unpause() {
        paused = false;
        resumeUnlessHeld();
    }

    private void resumeUnlessHeld() {
        if (!holdsTransactions()) {
            whenResumed.run();
        }
    }

    // ---- draining

    /** Reports what still runs, if that has changed. It is called when a transaction or a connection may have ended. */
    public void reportDraining() {
        if (!holdsTransactions()) {
            return;
        }
        int running = 0;
        int pinned = 0;
        List<PooledSession> listeners = new ArrayList<>();
        List<PooledSession> consumers = new ArrayList<>();
        for (ServerConnection server : connections) {
            PooledSession user = server.session();
            if (user == null) {
                continue;
            }
            if (user.status().isResumableConsumer()) {
                consumers.add(user);
            } else if (user.status().running()) {
                running++;
            } else if (user.status().blocksSwitchover()) {
                pinned++;
            } else if (freeze.isPresent()
                    && user.status().needsNotificationFlush(freeze.get().freeze())) {
                listeners.add(user);
            }
        }
        if (running + pinned == 0 && !listeners.isEmpty() && quietFreeze > 0) {
            // Every NOTIFY is committed now. The listeners must receive them before the writer goes.
            int number = freeze.orElseThrow().freeze();
            listeners.forEach(listener -> listener.flushNotifications(number));
            running = listeners.size();
        }
        if (running + pinned == 0 && freeze.isPresent()) {
            // A stream never ends by itself, and PostgreSQL's shutdown would wait for its consumer.
            consumers.forEach(consumer -> context.loop().execute(consumer::shutdown));
        }
        if (running + pinned == 0) {
            pendingPauses.forEach(drained -> drained.complete(true));
            pendingPauses.clear();
        }
        if (freeze.isPresent() && (running != reportedRunning || pinned != reportedPinned)) {
            reportedRunning = running;
            reportedPinned = pinned;
            context.tell(new GatewayRegistry.Draining(
                    context.databaseId(), holder, freeze.get().freeze(), running, pinned, !listeners.isEmpty()));
        }
    }
}
