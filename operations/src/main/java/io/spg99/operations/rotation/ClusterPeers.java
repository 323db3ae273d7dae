package io.spg99.operations.rotation;

import io.spg99.base.thread.Blocking;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.ClusterNodes.ClusterNode;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeoutException;
import org.apache.pekko.actor.Address;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.japi.function.Function;

/** Reaches the {@link KeyActor} of a node at the address that the list of nodes has for it. */
record ClusterPeers(ActorSystem<?> system, ClusterNodes nodes) implements RotationPeers {

    /** A step writes a few files. A node that needs longer is asked again by the next request. */
    private static final Duration ANSWER_LIMIT = Duration.ofSeconds(10);

    @Override
    public List<ClusterNode> all() {
        return nodes.all();
    }

    @Override
    public KeyState ask(ClusterNode node, RotationStep step) throws IOException {
        ActorRef<KeyActor.Request> actor = find(node).orElseThrow(() -> new IOException(absence(node)));
        KeyActor.Reply reply = await(node, actor, replyTo -> new KeyActor.Request(step, replyTo));
        return switch (reply) {
            case KeyActor.Applied applied -> applied.state();
            case KeyActor.Failed failed -> throw new IOException(node.name() + " failed: " + failed.reason());
        };
    }

    private Optional<ActorRef<KeyActor.Request>> find(ClusterNode node) throws IOException {
        Receptionist.Listing listing =
                await(node, system.receptionist(), replyTo -> Receptionist.find(KeyActor.KEY, replyTo));
        return listing.getServiceInstances(KeyActor.KEY).stream()
                .filter(actor -> addressOf(actor).equals(node.address()))
                .findAny();
    }

    private String addressOf(ActorRef<?> actor) {
        Address address = actor.path().address().hasLocalScope()
                ? system.address()
                : actor.path().address();
        return address.getHost().orElse("") + ":" + address.getPort().orElse(0);
    }

    private static String absence(ClusterNode node) {
        return List.of("stopped", "unreachable", "down", "leaving").contains(node.state())
                ? "%1$s is %2$s: start it, or remove it with 'spg99 nodes remove %1$s'"
                        .formatted(node.name(), node.state())
                : "%s is still starting".formatted(node.name());
    }

    private <Q, A> A await(ClusterNode node, ActorRef<Q> actor, Function<ActorRef<A>, Q> question) throws IOException {
        try {
            return Blocking.await(AskPattern.ask(actor, question, ANSWER_LIMIT, system.scheduler())
                    .toCompletableFuture());
        } catch (IOException e) {
            throw e.getCause() instanceof TimeoutException ? new IOException(node.name() + " does not answer", e) : e;
        }
    }
}
