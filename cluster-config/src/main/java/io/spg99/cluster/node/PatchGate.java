package io.spg99.cluster.node;

import io.spg99.lifecycle.catalog.Catalog;
import io.spg99.lifecycle.catalog.Feature;
import io.spg99.lifecycle.catalog.Format;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.Supplier;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells a Pageserver whether it may store patches. The first ones end the way back to the previous release, so a control
 * node must record that in the catalog before. It runs on each control node, and has no state.
 */
final class PatchGate {

    private static final Logger LOG = LoggerFactory.getLogger(PatchGate.class);

    static final ServiceKey<Request> KEY = ServiceKey.create(Request.class, "spg99-patch-gate");

    /** No user asks for patches, so they must not take an operator's way back right after an upgrade. */
    private static final Duration WAY_BACK = Duration.ofDays(7);

    record Request(ActorRef<Answer> replyTo) implements NodeMessage {}

    record Answer(boolean open) implements NodeMessage {}

    private PatchGate() {}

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

    static boolean closed(Throwable reason) {
        LOG.debug("a snapshot is made without patches: {}", reason.toString());
        return false;
    }
}
