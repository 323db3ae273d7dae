package io.spg99.gateway.cancel;

import io.spg99.base.actor.WireNames;
import io.spg99.gateway.GatewayMessage;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Takes the calls of {@code pg_cancel_backend} and {@code pg_terminate_backend} that name a client of one Gateway, and
 * that clients of other Gateways have made. It has no state, and ends when its Gateway leaves the cluster.
 *
 * <pre>
 * Deliver -- Outcome
 * Stop    -- stopped
 * </pre>
 */
public final class SignalRelay {

    public sealed interface Command extends GatewayMessage {}

    public record Deliver(Signal signal, ActorRef<Outcome> replyTo) implements Command {}

    public enum Stop implements Command {
        INSTANCE
    }

    /** The calling backend first finds the client's role, and checks its own rights before it acts. */
    public enum Action {
        FIND,
        CANCEL,
        /** The cancel request of a read-only session, which finds only a client of the read DSN. */
        CANCEL_READER,
        TERMINATE
    }

    /**
     * @param databaseId the caller's database; a client of another one is not found
     * @param server identifies the caller's PostgreSQL server
     */
    public record Signal(Action action, int processId, String databaseId, String server) {}

    /**
     * @param roleId the OID of the client's role, or 0 if only its name counts
     * @param backend the process on the caller's server that the caller must terminate, or 0
     */
    public record Outcome(boolean found, String role, long roleId, int backend) implements GatewayMessage {
        public static final Outcome NOT_FOUND = new Outcome(false, "", 0, 0);
    }

    /** Port: this Gateway's sessions. Any thread may call it. */
    @FunctionalInterface
    public interface Sessions {
        CompletionStage<Outcome> signal(Signal signal);
    }

    private static final Logger LOG = LoggerFactory.getLogger(SignalRelay.class);

    private static final Duration LIMIT = Duration.ofSeconds(5);

    private SignalRelay() {}

    private static ServiceKey<Command> key(int tag) {
        return WireNames.serviceKey(Command.class, "gateway-signal-" + tag);
    }

    /** @param tag the part of a process ID that names this Gateway */
    public static Behavior<Command> create(int tag, Sessions sessions) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(key(tag), context.getSelf()));
            return Behaviors.receiveMessage(command -> switch (command) {
                case Deliver deliver -> onDeliver(sessions, deliver);
                case Stop stop -> Behaviors.stopped();
            });
        });
    }

    private static Behavior<Command> onDeliver(Sessions sessions, Deliver deliver) {
        sessions.signal(deliver.signal()).thenAccept(deliver.replyTo()::tell).exceptionally(failure -> {
            LOG.warn("cannot deliver a signal to a client", failure);
            return null;
        });
        return Behaviors.same();
    }

    /** Asks the Gateways that have this tag, which is usually one. The result fails if one does not answer in time. */
    public static CompletionStage<Outcome> forward(ActorSystem<?> system, int tag, Signal signal) {
        CompletionStage<Receptionist.Listing> listing = AskPattern.ask(
                system.receptionist(), replyTo -> Receptionist.find(key(tag), replyTo), LIMIT, system.scheduler());
        return listing.thenCompose(found -> {
            List<CompletableFuture<Outcome>> asked = found.getServiceInstances(key(tag)).stream()
                    .map(relay -> AskPattern.<Command, Outcome>ask(
                                    relay, replyTo -> new Deliver(signal, replyTo), LIMIT, system.scheduler())
                            .toCompletableFuture())
                    .toList();
            return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                    .thenApply(all -> asked.stream()
                            .map(CompletableFuture::resultNow)
                            .filter(Outcome::found)
                            .findAny()
                            .orElse(Outcome.NOT_FOUND));
        });
    }
}
