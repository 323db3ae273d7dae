package io.spg99.cluster.node;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;

/** A Pageserver's side of the {@link PatchGate}. Thread-safe. */
final class PatchConsent implements BooleanSupplier {

    /** A snapshot waits for the answer, and is made without patches if there is none. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    private final ActorSystem<?> system;

    /** The catalog's version never falls, so one positive answer is enough. */
    private volatile boolean open;

    PatchConsent(ActorSystem<?> system) {
        this.system = system;
    }

    /** Blocks until a control node has answered, unless one has agreed before. */
    @Override
    public boolean getAsBoolean() {
        try {
            if (!open
                    && ask(system, PatchGate.KEY)
                            .toCompletableFuture()
                            .get(2 * ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                open = true;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            return PatchGate.closed(e);
        }
        return open;
    }

    static CompletionStage<Boolean> ask(ActorSystem<?> system, ServiceKey<PatchGate.Request> gate) {
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(),
                        replyTo -> Receptionist.find(gate, replyTo),
                        ANSWER_LIMIT,
                        system.scheduler())
                .thenCompose(listing -> {
                    Optional<ActorRef<PatchGate.Request>> control =
                            listing.getServiceInstances(gate).stream().findAny();
                    return control.isEmpty()
                            ? CompletableFuture.completedStage(false)
                            : AskPattern.ask(control.get(), PatchGate.Request::new, ANSWER_LIMIT, system.scheduler())
                                    .thenApply(PatchGate.Answer::open);
                });
    }
}
