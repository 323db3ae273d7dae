package io.spg99.gateway.pool;

import io.spg99.gateway.lease.LeaseCommand;
import io.spg99.gateway.lease.LeaseEvent;
import io.spg99.gateway.lease.WriterLocation;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorRef;

/** What a Database actor tells its {@link ConnectionPools} child. */
public sealed interface PoolsCommand {

    /** A Gateway's word, passed on. */
    record FromGateway(LeaseCommand command) implements PoolsCommand {}

    /**
     * A writer is coming up: those who wait are told, and those who begin to, until {@link WriterReady}, {@link WriterGone}
     * or {@link Refuse}; and those who use another one. Nobody is granted anything.
     */
    record WriterComing(int generation, WriterLocation writer) implements PoolsCommand {}

    /** A writer is ready: waiting and new Acquires are granted. */
    record WriterReady(int generation, WriterLocation writer) implements PoolsCommand {}

    /**
     * Transactions that run may finish, new ones and logins wait. Ended by {@link Resume}, by the limit, or with the writer.
     * Without a writer it is thawed at once.
     *
     * @param limit also of the safe window: who has not resumed or moved by then is overtaken
     */
    record Freeze(Duration limit, ActorRef<FreezeEvent> replyTo) implements PoolsCommand {}

    /** Like {@link Freeze}, but a freeze that holds already is left alone, and the answer is then Thawed at once. */
    record FreezeForSleep(Duration limit, ActorRef<FreezeEvent> replyTo) implements PoolsCommand {}

    /** Goes on at once, however far the freeze has come; who asked for it is told {@link FreezeEvent.Thawed} if it was not drained. */
    enum Resume implements PoolsCommand {
        INSTANCE
    }

    /** The writer, or the one that was coming up, is gone: all its leases are revoked; new Acquires wait (or are refused after {@link Refuse}). */
    record WriterGone(LeaseEvent.Reason reason) implements PoolsCommand {}

    /** All generations up to this one have ended, though perhaps before there was anybody to tell: who holds a lease on one is told now. */
    record Ended(int generation) implements PoolsCommand {}

    /** From now on every Acquire, waiting or new, is answered with this. Undone by {@link WriterReady} or {@link Admit}. */
    record Refuse(LeaseEvent.Refused answer) implements PoolsCommand {}

    /** Acquires wait for a writer again. */
    enum Admit implements PoolsCommand {
        INSTANCE
    }

    /** @param idleTimeout empty time after which {@link PoolsEvent.Idle} is sent; zero for never */
    record SetIdleTimeout(Duration idleTimeout) implements PoolsCommand {}

    /** Asks for {@link PoolsEvent.Idle} before the idle timeout has passed. There is no answer while a client is busy. */
    enum ReportIfIdle implements PoolsCommand {
        INSTANCE
    }

    /** Asks for {@link PoolsEvent.Idle} in a few seconds, unless a client is connected then or has just left. */
    enum ReportIfUnused implements PoolsCommand {
        INSTANCE
    }

    /** @param serverConnections of all Gateways together, from now on */
    record SetServerConnections(int serverConnections) implements PoolsCommand {}

    record GetActivity(ActorRef<PoolsEvent.Activity> replyTo) implements PoolsCommand {}

    /** The pool actor's own timers. */
    non-sealed interface Private extends PoolsCommand {}
}
