package io.spg99.server.node;

import io.spg99.base.input.UserError;
import io.spg99.base.thread.Delay;
import io.spg99.server.resource.NodeContext;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Blocks a starting node until something that it needs is there, and tells the operator what it is waiting for. There
 * is no time limit: the node cannot work without it, and the operator may be starting the other nodes by hand.
 *
 * @param excluded completes when the cluster has removed this node, which ends every wait
 */
record StartupWait(NodeContext node, CompletableFuture<?> excluded, Consumer<String> operator) {

    /** A shorter wait is not worth a message. */
    private static final Duration EXPLAIN_AFTER = Duration.ofSeconds(2);

    /** Waits until this node is a full member of the cluster. */
    void untilMemberIsUp() {
        CompletableFuture<Void> up = new CompletableFuture<>();
        org.apache.pekko.cluster.Cluster.get(node.system()).registerOnMemberUp(() -> up.complete(null));
        forCluster(up);
    }

    /** Waits for a step that cannot end before this node has joined. */
    void forCluster(CompletableFuture<?> step) {
        String seeds = String.join(", ", node.settings().member().seeds());
        until(step, "Waiting for the cluster: " + seeds + ".");
    }

    /**
     * @throws RemovedWhileStarting if the cluster removes this node meanwhile
     * @throws UserError if the start cannot succeed
     */
    void until(CompletableFuture<?> step, String explanation) {
        explainIfSlow(step, explanation);
        CompletableFuture<String> obstacle = node.resources().obstacle();
        CompletableFuture.anyOf(step, excluded, obstacle).join();
        if (obstacle.isDone()) {
            throw new UserError(obstacle.join().strip().replaceAll("\\s*\\R\\s*", " "));
        }
        if (!step.isDone()) {
            throw new RemovedWhileStarting();
        }
    }

    private void explainIfSlow(CompletableFuture<?> step, String explanation) {
        Delay.of(EXPLAIN_AFTER).on(node.resources().blocking()).run(() -> {
            if (!step.isDone() && !node.resources().obstacle().isDone()) {
                operator.accept(explanation);
            }
        });
    }
}
