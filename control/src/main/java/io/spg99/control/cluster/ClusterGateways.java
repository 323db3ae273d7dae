package io.spg99.control.cluster;

import io.spg99.control.operation.DatabaseClients;
import io.spg99.gateway.client.ClientService;
import io.spg99.gateway.client.ClientService.EndClient;
import io.spg99.gateway.client.ClientService.Ended;
import io.spg99.gateway.client.ClientService.ListClients;
import io.spg99.gateway.client.ClientService.Listed;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.model.DatabaseSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/** Asks all Gateways of the cluster about their clients. */
public record ClusterGateways(ActorSystem<?> system, ClusterNodes nodes) implements DatabaseClients {

    /** This many clients fit into one message between nodes. */
    private static final int PAGE = 200;

    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(3);

    /** A node in one of these states has no clients. */
    private static final Set<String> NOT_SERVING = Set.of("joining", "stopped", "down");

    /** @param missing the number of Gateways that have not answered */
    public record Answers<T>(List<T> received, int missing) {}

    public <T> CompletionStage<Answers<T>> ask(Function<ActorRef<T>, ClientService.Command> question, Duration limit) {
        return ClientService.askAll(system, question, limit)
                .thenApply(answers -> new Answers<>(
                        answers.received(),
                        Math.max(running(), answers.asked())
                                - answers.received().size()));
    }

    @Override
    public CompletionStage<List<ConnectedClient>> of(DatabaseSpec database) {
        return list(database, new ArrayList<>());
    }

    private CompletionStage<List<ConnectedClient>> list(DatabaseSpec database, List<ConnectedClient> listed) {
        String after = listed.isEmpty() ? "" : listed.getLast().id();
        Optional<String> id = Optional.of(database.databaseId());
        return this.<Listed>askEach(replyTo -> new ListClients(database.roleName(), id, after, PAGE, replyTo))
                .thenCompose(parts -> {
                    List<ConnectedClient> page = parts.stream()
                            .flatMap(part -> part.clients().stream())
                            .sorted(Comparator.comparing(ConnectedClient::id))
                            .limit(PAGE)
                            .toList();
                    listed.addAll(page);
                    return page.size() < PAGE ? CompletableFuture.completedStage(listed) : list(database, listed);
                });
    }

    @Override
    public CompletionStage<Void> end(ConnectedClient client) {
        return this.<Ended>askEach(replyTo -> new EndClient(client.databaseId(), client.id(), replyTo))
                .thenAccept(answers -> {});
    }

    private <T> CompletionStage<List<T>> askEach(Function<ActorRef<T>, ClientService.Command> question) {
        return ask(question, ANSWER_LIMIT).thenApply(answers -> {
            if (answers.missing() > 0) {
                throw DatabaseClients.unanswered();
            }
            return answers.received();
        });
    }

    private int running() {
        return (int) nodes.all().stream()
                .filter(node -> node.roles().contains("gateway") && !NOT_SERVING.contains(node.state()))
                .count();
    }
}
