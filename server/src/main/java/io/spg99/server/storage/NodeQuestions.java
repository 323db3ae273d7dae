package io.spg99.server.storage;

import static java.util.concurrent.CompletableFuture.completedStage;

import io.spg99.operations.health.HealthReporter;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/** Finds the {@link HealthReporter}s that take questions, and asks them. */
public final class NodeQuestions {

    private NodeQuestions() {}

    /** Lets the control nodes ask this node's reporter. Only a node whose storage is open can answer. */
    public static void offer(ActorSystem<?> system, ActorRef<HealthReporter.Message> reporter) {
        system.receptionist().tell(Receptionist.register(StorageQuestion.KEY, reporter.narrow()));
        system.receptionist().tell(Receptionist.register(BuildQuestion.KEY, reporter.narrow()));
    }

    /** Returns the answers that arrive within the limit. */
    static <Q, A> CompletionStage<Stream<A>> askAll(
            ActorSystem<?> system, ServiceKey<Q> key, Function<ActorRef<A>, Q> request, Duration limit) {
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(), replyTo -> Receptionist.find(key, replyTo), limit, system.scheduler())
                .thenCompose(listing -> {
                    CompletionStage<Stream<A>> all = completedStage(Stream.empty());
                    for (ActorRef<Q> reporter : listing.getServiceInstances(key)) {
                        CompletionStage<Stream<A>> one = AskPattern.<Q, A>ask(
                                        reporter, request::apply, limit, system.scheduler())
                                .handle((report, failure) -> failure == null ? Stream.of(report) : Stream.empty());
                        all = all.thenCombine(one, Stream::concat);
                    }
                    return all;
                });
    }
}
