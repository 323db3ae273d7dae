package io.spg99.compute.generation;

import io.spg99.compute.generation.InternalCommand.Timer;
import io.spg99.compute.server.ComputeNode;
import io.spg99.postgres.PostgresProcess;
import java.time.Duration;
import java.time.Instant;

/**
 * The work that a start leaves for later: starting autovacuum (the guard lets a held server begin without it), reading
 * statistics, and the first sync of logins.
 *
 * <p>Other generations' starts have priority over these tasks. The tasks then pass through a queue of their own,
 * because otherwise all postponed tasks would run at once and slow down their clients.
 */
final class DeferredTasks {

    /** The first client is served by then, and no table needs a vacuum sooner. */
    private static final Duration DELAY = Duration.ofSeconds(1);

    /** If the catalog has all logins already, a short wake needs none of the tasks. */
    private static final Duration DELAY_WITH_SAVED_LOGINS = Duration.ofSeconds(10);

    /** How often the tasks are postponed at most while other generations wait to start. */
    private static final int MAX_POSTPONEMENTS = 60;

    private final GenerationContext context;
    private final ComputeNode node;
    private final Admission admission;
    private final GenerationServer server;
    private final ServerMonitor monitor;
    private final LoginSync logins;

    /** True from when the tasks are scheduled until they begin. */
    private boolean pending;

    private int postponements;

    /** Whether the owner's request for statistics waits for the tasks. */
    private boolean measurePending;

    DeferredTasks(
            GenerationContext context,
            Admission admission,
            GenerationServer server,
            ServerMonitor monitor,
            LoginSync logins) {
        this.context = context;
        this.node = context.node();
        this.admission = admission;
        this.server = server;
        this.monitor = monitor;
        this.logins = logins;
    }

    void schedule() {
        pending = true;
        context.timers()
                .startSingleTimer(Timer.DEFERRED_TASKS, logins.saved().isPresent() ? DELAY_WITH_SAVED_LOGINS : DELAY);
    }

    /** @param launchedAt orders the tasks in their queue */
    void onDue(Instant launchedAt) {
        if (!context.isServing()) {
            return;
        }
        if (node.startQueue().hasWaiters() && postponements < MAX_POSTPONEMENTS) {
            postponements++;
            context.timers().startSingleTimer(Timer.DEFERRED_TASKS, DELAY);
        } else if (admission.requestDeferredTasks(launchedAt)) {
            run();
        }
    }

    void onAdmitted() {
        if (context.isServing() && pending) {
            run();
        }
    }

    /** Reading statistics takes a session, so it waits for the other tasks if many generations have just started. */
    void measureNowOrLater() {
        measurePending = pending
                && (node.startQueue().hasWaiters() || node.deferredTasks().hasWaiters());
        if (!measurePending) {
            monitor.measure();
        }
    }

    /**
     * Reading the logins is the longest task, so its end releases the ticket. A change of logins can cause a read
     * before the tasks have begun; that read must not release it.
     */
    void onLoginStepEnded() {
        if (!pending) {
            admission.release();
        }
    }

    private void run() {
        pending = false;
        admission.limitHoldTime();
        server.process().ifPresent(PostgresProcess::startAutovacuum);
        if (measurePending) {
            measurePending = false;
            monitor.measure();
        }
        logins.repairAndSync();
    }
}
