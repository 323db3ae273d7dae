package io.spg99.gateway.pool;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.WriterLocation;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;

/** What a Database actor tells its {@link ConnectionPools} child. */
public sealed interface PoolsCommand {

    /** A Gateway's lease command, which the Database actor passes on. */
    record FromGateway(LeaseCommand command) implements PoolsCommand {}

    /**
     * A writer is starting. The Gateways that wait or use another writer are told, and so are those that begin to wait
     * before {@link WriterReady}, {@link WriterGone} or {@link Refuse}. No lease is granted.
     */
    record WriterComing(int generation, WriterLocation writer) implements PoolsCommand {}

    /** A writer is ready: waiting and new Acquires are granted. */
    record WriterReady(int generation, WriterLocation writer) implements PoolsCommand {}

    /**
     * Running transactions may finish, while new ones and logins wait. The freeze ends by {@link Resume}, at its limit,
     * or with the writer. Without a writer it is thawed at once.
     *
     * @param limit also ends the safe window, so the sender must resume or switch the writer before it
     */
    record Freeze(Duration limit, ActorRef<FreezeEvent> replyTo) implements PoolsCommand {}

    /** Like {@link Freeze}, but a freeze that holds already is left alone, and the answer is then Thawed at once. */
    record FreezeForSleep(Duration limit, ActorRef<FreezeEvent> replyTo) implements PoolsCommand {}

    /** Ends the freeze at once. If it has not drained, the actor that asked for it gets {@link FreezeEvent.Thawed}. */
    enum Resume implements PoolsCommand {
        INSTANCE
    }

    /** Like {@link Resume}, but a freeze that has drained holds on, because its sender is about to stop the writer. */
    enum ResumeUnlessDrained implements PoolsCommand {
        INSTANCE
    }

    /**
     * The current or starting writer is gone. All its leases are revoked. New Acquires wait, or are refused after
     * {@link Refuse}.
     */
    record WriterGone(LeaseEvent.Reason reason) implements PoolsCommand {}

    /**
     * All generations up to this one have ended, perhaps before this actor existed. A Gateway with a lease on one of
     * them is told now.
     */
    record Ended(int generation) implements PoolsCommand {}

    /** From now on every Acquire, waiting or new, is answered with this. Undone by {@link WriterReady} or {@link Admit}. */
    record Refuse(LeaseEvent.Refused answer) implements PoolsCommand {}

    /** Acquires wait for a writer again. */
    enum Admit implements PoolsCommand {
        INSTANCE
    }

    /**
     * @param idleTimeout the time without use after which {@link PoolsEvent.Idle} is sent; zero for never
     */
    record SetIdleTimeout(Duration idleTimeout) implements PoolsCommand {}

    /** Asks for {@link PoolsEvent.Idle} before the idle timeout has passed. There is no answer while a client is busy. */
    enum ReportIfIdle implements PoolsCommand {
        INSTANCE
    }

    /** Asks for {@link PoolsEvent.Idle} in a few seconds, unless a client is connected then or has just left. */
    enum ReportIfUnused implements PoolsCommand {
        INSTANCE
    }

    /**
     * @param serverConnections the new limit for all Gateways together
     */
    record SetServerConnections(int serverConnections) implements PoolsCommand {}

    record GetActivity(ActorRef<PoolsEvent.Activity> replyTo) implements PoolsCommand {}

    /** The pool actor's own timers. */
    non-sealed interface Private extends PoolsCommand {}
}
