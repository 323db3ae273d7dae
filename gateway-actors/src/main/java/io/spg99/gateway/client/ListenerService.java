package io.spg99.gateway.client;

import io.spg99.base.actor.WireNames;
import io.spg99.gateway.GatewayMessage;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.apache.pekko.pattern.Patterns;

/**
 * Tells one Gateway that a database has a new writer. A Gateway whose clients only wait for notifications holds no lease
 * while the database sleeps, so it would not learn that a job or another Gateway's client has woken it.
 */
public final class ListenerService {

    public sealed interface Command extends GatewayMessage {}

    /** It is harmless to repeat this. It never wakes the database. */
    public record ListenAgain(String databaseId, ActorRef<Listening> replyTo) implements Command {}

    public enum Stop implements Command {
        INSTANCE
    }

    /** @param all whether every listener of the database on this Gateway has a server connection with its channels */
    public record Listening(boolean all) implements GatewayMessage {}

    private static final ServiceKey<Command> KEY = WireNames.serviceKey(Command.class, "gateway-listeners");

    private static final Duration PAUSE = Duration.ofMillis(20);

    private ListenerService() {}

    /** @param listenAgain lets the listeners of a database connect, and returns whether all of them have */
    public static Behavior<Command> create(Function<String, CompletionStage<Boolean>> listenAgain) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(command -> switch (command) {
                case ListenAgain order -> {
                    listenAgain
                            .apply(order.databaseId())
                            .thenApply(Listening::new)
                            .thenAccept(order.replyTo()::tell);
                    yield Behaviors.same();
                }
                case Stop stop -> Behaviors.stopped();
            });
        });
    }

    /** Completes when the database's listeners on all Gateways listen again, or at the limit. */
    public static CompletionStage<Done> awaitListeners(ActorSystem<?> system, String databaseId, Duration limit) {
        long began = System.nanoTime();
        return ClientService.<Command, Listening>askAll(
                        system, KEY, replyTo -> new ListenAgain(databaseId, replyTo), limit)
                .thenCompose(answers -> {
                    Duration left = limit.minusNanos(System.nanoTime() - began).minus(PAUSE);
                    return !left.isPositive() || answers.received().stream().allMatch(Listening::all)
                            ? CompletableFuture.completedStage(Done.getInstance())
                            : Patterns.after(PAUSE, system, () -> awaitListeners(system, databaseId, left));
                });
    }
}
