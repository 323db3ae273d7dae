package io.spg99.control.role;

import io.spg99.base.actor.WireNames;
import io.spg99.compute.role.SharedRoles;
import io.spg99.control.operation.RoleServers;
import io.spg99.lifecycle.LifecycleMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/**
 * The actor of a compute node that hears of changed shared roles. Every node is asked, because only a node knows of the
 * servers that are just starting on it. It has no state.
 */
public final class RoleListener {

    private static final ServiceKey<Command> KEY = WireNames.serviceKey(Command.class, "spg99-roles");

    /** The session that has changed a role waits for ten seconds in all. */
    private static final Duration REPLY_LIMIT = Duration.ofSeconds(6);

    /** A server that has missed a change, or had the role locked, gets it after this time at the latest. */
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(30);

    public sealed interface Command {}

    public record Refresh(String tenantUser, ActorRef<Reply> replyTo) implements Command, LifecycleMessage {}

    public record Sync(String databaseId, SharedRoles.Request request, ActorRef<Reply> replyTo)
            implements Command, LifecycleMessage {}

    public record Reply(boolean synced) implements LifecycleMessage {}

    private enum Check implements Command {
        INSTANCE
    }

    private RoleListener() {}

    public static Behavior<Command> create(SharedRoles roles) {
        return Behaviors.setup(context -> Behaviors.withTimers(timers -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            timers.startTimerWithFixedDelay(Check.INSTANCE, CHECK_INTERVAL);
            return Behaviors.receiveMessage(command -> onCommand(roles, command));
        }));
    }

    private static Behavior<Command> onCommand(SharedRoles roles, Command command) {
        switch (command) {
            case Refresh refresh ->
                reply(roles.refresh(refresh.tenantUser()).thenApply(done -> true), refresh.replyTo());
            case Sync sync -> reply(roles.sync(sync.databaseId(), sync.request()), sync.replyTo());
            case Check check -> roles.refreshAll();
        }
        return Behaviors.same();
    }

    private static void reply(CompletionStage<Boolean> work, ActorRef<Reply> replyTo) {
        work.whenComplete((synced, failure) -> replyTo.tell(new Reply(failure == null && synced)));
    }

    /** Returns a port that reaches the listeners of all reachable nodes. */
    public static RoleServers all(ActorSystem<?> system) {
        return new RoleServers() {
            @Override
            public CompletionStage<Boolean> sync(String databaseId, SharedRoles.Request request) {
                return askAll(system, replyTo -> new Sync(databaseId, request, replyTo));
            }

            @Override
            public CompletionStage<?> refresh(String tenantUser) {
                return askAll(system, replyTo -> new Refresh(tenantUser, replyTo));
            }
        };
    }

    /** Returns whether any listener has answered yes. */
    private static CompletionStage<Boolean> askAll(ActorSystem<?> system, Function<ActorRef<Reply>, Command> question) {
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(),
                        replyTo -> Receptionist.find(KEY, replyTo),
                        REPLY_LIMIT,
                        system.scheduler())
                .thenCompose(listing -> listing.getServiceInstances(KEY).stream()
                        .map(listener -> AskPattern.<Command, Reply>ask(
                                        listener, question::apply, REPLY_LIMIT, system.scheduler())
                                .handle((reply, timeout) -> reply != null && reply.synced()))
                        .reduce(
                                CompletableFuture.completedStage(false),
                                (one, other) -> one.thenCombine(other, Boolean::logicalOr)))
                .exceptionally(timeout -> false);
    }
}
