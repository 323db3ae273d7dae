package io.spg99.lifecycle.http;

import io.spg99.gateway.client.ClientService;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;

/** Asks all Gateways of the cluster about their clients. */
record Gateways(ActorSystem<?> system, ClusterNodes nodes) {

    /** A node in one of these states has no clients. */
    private static final Set<String> NOT_SERVING = Set.of("joining", "stopped", "down");

    /** @param missing the number of Gateways that have not answered, or run a release that cannot */
    record Answers<T>(List<T> received, int missing) {}

    <T> CompletionStage<Answers<T>> ask(Function<ActorRef<T>, ClientService.Command> question, Duration limit) {
        return ClientService.askAll(system, question, limit)
                .thenApply(answers -> new Answers<>(
                        answers.received(),
                        Math.max(running(), answers.asked())
                                - answers.received().size()));
    }

    private int running() {
        return (int) nodes.all().stream()
                .filter(node -> node.roles().contains("gateway") && !NOT_SERVING.contains(node.state()))
                .count();
    }
}
