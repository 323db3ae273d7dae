package io.spg99.gateway.client;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.base.actor.WireNames;
import io.spg99.gateway.GatewayMessage;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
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
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers questions about the clients of one Gateway. It has no state, and ends when its Gateway leaves the cluster. No
 * question reaches a database.
 *
 * <pre>
 * ListClients -- Listed
 * FindCauses  -- Causes
 * EndClient   -- Ended
 * Stop        -- stopped
 * </pre>
 */
public final class ClientService {

    public sealed interface Command extends GatewayMessage {}

    /**
     * @param owner the tenant's user
     * @param databaseId empty for all databases of the tenant
     * @param after only clients with a larger ID are listed
     */
    public record ListClients(
            String owner, Optional<String> databaseId, String after, int limit, ActorRef<Listed> replyTo)
            implements Command {}

    /** @param idleTimeout statements count for this long */
    public record FindCauses(String databaseId, Duration idleTimeout, int limit, ActorRef<Causes> replyTo)
            implements Command {}

    public record EndClient(String databaseId, String clientId, ActorRef<Ended> replyTo) implements Command {}

    public enum Stop implements Command {
        INSTANCE
    }

    /**
     * @param clients in the order of their IDs
     * @param total also counts the clients of other pages
     * @param recent only for one database
     */
    @JsonInclude(JsonInclude.Include.NON_ABSENT)
    public record Listed(List<ConnectedClient> clients, int total, Optional<Recent> recent) implements GatewayMessage {}

    /** @param gateway changes when the Gateway restarts, and so forgets the logins */
    public record Recent(int gateway, List<RecentLogin> logins) {}

    public record Causes(List<AwakeCause> causes) implements GatewayMessage {}

    /** @param client a Gateway of release 0.6.0 does not send it */
    public record Ended(boolean found, Optional<ConnectedClient> client) implements GatewayMessage {}

    /** Port: this Gateway's sessions. Any thread may call it. */
    public interface Sessions {

        CompletionStage<Listed> list(ListClients question);

        CompletionStage<Causes> causes(FindCauses question);

        CompletionStage<Ended> end(EndClient order);
    }

    /** @param asked the number of Gateways that were asked, of which some may not have answered in time */
    public record Answers<T>(List<T> received, int asked) {}

    private static final Logger LOG = LoggerFactory.getLogger(ClientService.class);

    private static final ServiceKey<Command> KEY = WireNames.serviceKey(Command.class, "gateway-clients");

    /** The Receptionist answers from memory, so only an overloaded node takes this long. */
    private static final Duration LOOKUP_LIMIT = Duration.ofSeconds(5);

    private ClientService() {}

    public static Behavior<Command> create(Sessions sessions) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(command -> switch (command) {
                case ListClients list -> answer(sessions.list(list), list.replyTo());
                case FindCauses find -> answer(sessions.causes(find), find.replyTo());
                case EndClient end -> answer(sessions.end(end), end.replyTo());
                case Stop stop -> Behaviors.stopped();
            });
        });
    }

    private static <T> Behavior<Command> answer(CompletionStage<T> answer, ActorRef<T> replyTo) {
        answer.thenAccept(replyTo::tell).exceptionally(failure -> {
            LOG.warn("cannot answer a question about the Gateway's clients", failure);
            return null;
        });
        return Behaviors.same();
    }

    /** Asks every Gateway that is reachable. One that does not answer within the limit is left out. */
    public static <T> CompletionStage<Answers<T>> askAll(
            ActorSystem<?> system, Function<ActorRef<T>, Command> question, Duration limit) {
        return askAll(system, KEY, question, limit);
    }

    static <C, T> CompletionStage<Answers<T>> askAll(
            ActorSystem<?> system, ServiceKey<C> key, Function<ActorRef<T>, C> question, Duration limit) {
        CompletionStage<Receptionist.Listing> listing = AskPattern.ask(
                system.receptionist(), replyTo -> Receptionist.find(key, replyTo), LOOKUP_LIMIT, system.scheduler());
        return listing.thenCompose(found -> {
            List<CompletableFuture<Optional<T>>> asked = found.getServiceInstances(key).stream()
                    .map(gateway -> AskPattern.<C, T>ask(gateway, question::apply, limit, system.scheduler())
                            .thenApply(Optional::of)
                            .exceptionally(silence -> Optional.empty())
                            .toCompletableFuture())
                    .toList();
            return CompletableFuture.allOf(asked.toArray(CompletableFuture[]::new))
                    .thenApply(all -> new Answers<>(
                            asked.stream()
                                    .map(CompletableFuture::resultNow)
                                    .flatMap(Optional::stream)
                                    .toList(),
                            asked.size()));
        });
    }
}
