package io.spg99.cluster.node;

import static java.util.concurrent.CompletableFuture.completedStage;

import java.time.Duration;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/** Asks the actors that report on their nodes. */
final class Reporters {

    private Reporters() {}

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
