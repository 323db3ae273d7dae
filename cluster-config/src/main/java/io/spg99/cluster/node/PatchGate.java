package io.spg99.cluster.node;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.catalog.Format;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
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
 * Tells a Pageserver whether it may store patches. The first ones end the way back to the previous release, so a control
 * node must record that in the catalog before. An instance is the Pageserver's side. Thread-safe.
 */
final class PatchGate implements BooleanSupplier {

    private static final Logger LOG = LoggerFactory.getLogger(PatchGate.class);

    private static final ServiceKey<Request> KEY = ServiceKey.create(Request.class, "spg99-patch-gate");

    /** No user asks for patches, so they must not take an operator's way back right after an upgrade. */
    private static final Duration WAY_BACK = Duration.ofDays(7);

    /** A snapshot waits for the answer, and is made without patches if there is none. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(2);

    record Request(ActorRef<Answer> replyTo) implements NodeMessage {}

    record Answer(boolean open) implements NodeMessage {}

    private final ActorSystem<?> system;

    /** The catalog's version never falls, so one positive answer is enough. */
    private volatile boolean open;

    PatchGate(ActorSystem<?> system) {
        this.system = system;
    }

    /** Returns the control node's side. */
    static Behavior<Request> serve(Catalog catalog, Function<Format, List<String>> membersWithout) {
        return serve(() -> catalog.wasUpgradedWithin(WAY_BACK)
                .thenCompose(recent -> recent
                        ? CompletableFuture.completedStage(false)
                        : Feature.PATCHES.require(catalog, membersWithout).thenApply(recorded -> true)));
    }

    static Behavior<Request> serve(Supplier<CompletionStage<Boolean>> tryToOpen) {
        return Behaviors.setup(context -> {
            context.getSystem().receptionist().tell(Receptionist.register(KEY, context.getSelf()));
            return Behaviors.receiveMessage(request -> {
                CompletionStage<Void> unused = tryToOpen
                        .get()
                        .exceptionally(PatchGate::closed)
                        .thenAccept(opened -> request.replyTo().tell(new Answer(opened)));
                return Behaviors.same();
            });
        });
    }

    /** Blocks until a control node has answered, unless one has agreed before. */
    @Override
    public boolean getAsBoolean() {
        try {
            if (!open && ask().toCompletableFuture().get(2 * ANSWER_LIMIT.toSeconds(), TimeUnit.SECONDS)) {
                open = true;
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (ExecutionException | TimeoutException e) {
            return closed(e);
        }
        return open;
    }

    private CompletionStage<Boolean> ask() {
        return AskPattern.<Receptionist.Command, Receptionist.Listing>ask(
                        system.receptionist(),
                        replyTo -> Receptionist.find(KEY, replyTo),
                        ANSWER_LIMIT,
                        system.scheduler())
                .thenCompose(listing -> {
                    Optional<ActorRef<Request>> control =
                            listing.getServiceInstances(KEY).stream().findAny();
                    return control.isEmpty()
                            ? CompletableFuture.completedStage(false)
                            : AskPattern.ask(control.get(), Request::new, ANSWER_LIMIT, system.scheduler())
                                    .thenApply(Answer::open);
                });
    }

    private static boolean closed(Throwable reason) {
        LOG.debug("a snapshot is made without patches: {}", reason.toString());
        return false;
    }
}
