package io.spg99.lifecycle.database.job;

import io.spg99.compute.server.StartQueue;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.SchedulerServices;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * A database's place in its node's queue of wakes for jobs. The database stays {@code stopped} while it waits, so a
 * client can wake it at once. The place is held until the database sleeps again, unless that takes long.
 */
final class JobWake {

    private static final Duration YIELD = Duration.ofMillis(100);
    private static final Duration HOLD_WHILE_STARTING = Duration.ofSeconds(10);
    private static final Duration HOLD_WHILE_RUNNING = Duration.ofSeconds(1);

    private final DatabaseContext actor;
    private final SchedulerServices node;

    private Optional<StartQueue.Ticket> ticket = Optional.empty();
    private boolean begun;

    JobWake(DatabaseContext actor) {
        this.actor = actor;
        this.node = actor.services().scheduler();
    }

    /** Joins the queue, and returns true if the wake may begin now. Otherwise {@link DatabaseTimer#JOB_WAKE} follows. */
    boolean begin(String tenant, Instant dueAt) {
        if (ticket.isEmpty()) {
            ActorRef<Database.Command> self = actor.context().getSelf();
            ticket = Optional.of(node.wakes()
                    .join(tenant, dueAt, () -> self.tell(new InternalMessage.Elapsed(DatabaseTimer.JOB_WAKE))));
        }
        if (begun || !ticket.orElseThrow().isAdmitted()) {
            return false;
        }
        if (node.clientsWait().getAsBoolean()) {
            actor.timers().start(DatabaseTimer.JOB_WAKE, YIELD);
            return false;
        }
        begun = true;
        actor.timers().start(DatabaseTimer.JOB_WAKE_HELD, HOLD_WHILE_STARTING);
        return true;
    }

    void onJobsStarted() {
        if (begun) {
            actor.timers().start(DatabaseTimer.JOB_WAKE_HELD, HOLD_WHILE_RUNNING);
        }
    }

    /** Leaves the queue if the wake has not begun. */
    void withdraw() {
        if (!begun) {
            release();
        }
    }

    /** It is harmless to call this again. */
    void release() {
        ticket.ifPresent(StartQueue.Ticket::release);
        ticket = Optional.empty();
        begun = false;
    }
}
