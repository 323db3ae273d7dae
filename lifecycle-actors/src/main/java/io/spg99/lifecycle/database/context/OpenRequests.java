package io.spg99.lifecycle.database.context;

import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.Database.HistoryRequest;
import io.spg99.lifecycle.database.Database.LifecycleRequest;
import io.spg99.lifecycle.database.Database.Look;
import io.spg99.lifecycle.database.Database.Request;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.StatementsSeen;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.BehaviorInterceptor;
import org.apache.pekko.actor.typed.PostStop;
import org.apache.pekko.actor.typed.Signal;
import org.apache.pekko.actor.typed.TypedActorContext;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/**
 * The requests that a Database actor has received and not answered. Cluster sharding does not repeat a request, so an
 * actor that stops or restarts must answer all of them, wherever they wait: in a part, in a stash, or behind a write to
 * the journal. Every answer therefore goes through this class.
 *
 * <p>It outlives restarts of the actor. Any thread may call {@link #answer}.
 */
public final class OpenRequests {

    /** A further request pushes out the oldest. Pekko's stashes hold this many, so they never drop one unnoticed. */
    public static final int CAPACITY = 1000;

    private static final String INTERRUPTED = "the database's actor moved or restarted before it could answer, so the"
            + " request may or may not have taken effect: look at the database, and try again if necessary";

    private static final String TOO_MANY = "too many requests are waiting for this database, and this one may or may"
            + " not take effect: look at the database, and try again if necessary";

    /** The requests that the actor's command handler has not seen yet. Pekko keeps them across a restart. */
    private final Deque<Request> stashed = new ArrayDeque<>();

    /** The requests that were passed to a part of the actor. */
    private final Deque<Request> begun = new ArrayDeque<>();

    /** Returns {@code actor}, with each request recorded before Pekko can stash it, and refused if it is left over. */
    public Behavior<Command> around(Behavior<Command> actor) {
        return Behaviors.intercept(Interceptor::new, actor);
    }

    private synchronized void add(Request request) {
        if (stashed.size() + begun.size() == CAPACITY) {
            refuse((begun.isEmpty() ? stashed : begun).removeFirst(), TOO_MANY, false);
        }
        stashed.addLast(request);
    }

    /** Returns false if the request was refused while it was stashed. The actor must then ignore it. */
    public synchronized boolean begin(Request request) {
        if (!stashed.removeFirstOccurrence(request)) {
            return false;
        }
        begun.addLast(request);
        return true;
    }

    /** Does nothing if the caller has had its answer already. */
    synchronized <R> void answer(ActorRef<R> replyTo, R reply) {
        for (Iterator<Request> requests = begun.iterator(); requests.hasNext(); ) {
            if (requests.next().replyTo().equals(replyTo)) {
                requests.remove();
                replyTo.tell(reply);
                return;
            }
        }
    }

    /** Removes the requests that a restart loses. The caller must answer them. */
    public synchronized List<Request> takeBegun() {
        List<Request> taken = List.copyOf(begun);
        begun.clear();
        return taken;
    }

    /** Removes all requests. The caller must answer them. */
    public synchronized List<Request> takeAll() {
        begun.addAll(stashed);
        stashed.clear();
        return takeBegun();
    }

    /** Tells the sender of a request that was taken that the actor cannot finish it. */
    public static void refuse(Request request) {
        refuse(request, INTERRUPTED, true);
    }

    private static void refuse(Request request, String reason, boolean interrupted) {
        switch (request) {
            case LifecycleRequest asked -> asked.replyTo().tell(new DatabaseReply.Unavailable(reason, interrupted));
            case HistoryRequest asked -> asked.replyTo().tell(new HistoryReply.Unavailable(reason, interrupted));
            case Look look -> look.replyTo().tell(StatementsSeen.ASLEEP);
        }
    }

    private final class Interceptor extends BehaviorInterceptor<Command, Command> {

        Interceptor() {
            super(Command.class);
        }

        @Override
        public Behavior<Command> aroundReceive(
                TypedActorContext<Command> context, Command command, ReceiveTarget<Command> target) {
            if (command instanceof Request request) {
                add(request);
            }
            return target.apply(context, command);
        }

        /** The actor's own signal handler goes first. It does not run while the actor waits for a restart. */
        @Override
        public Behavior<Command> aroundSignal(
                TypedActorContext<Command> context, Signal signal, SignalTarget<Command> target) {
            try {
                return target.apply(context, signal);
            } finally {
                if (signal instanceof PostStop) {
                    takeAll().forEach(OpenRequests::refuse);
                }
            }
        }
    }
}
