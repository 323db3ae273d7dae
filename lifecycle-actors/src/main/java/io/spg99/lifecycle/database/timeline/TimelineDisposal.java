package io.spg99.lifecycle.database.timeline;

import io.spg99.lifecycle.database.TimelineStore;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.javadsl.Behaviors;

/** Deletes timelines that a database had before a restore. Each request has a quorum actor of its own. */
public record TimelineDisposal(DatabaseContext actor) {

    /** Frees the Safekeepers' disks early. Nobody waits for it, because {@link #delete} repeats it. */
    public void deleteFromSafekeepers(Base former) {
        var _ = askSafekeepers(former);
    }

    /**
     * Deletes it from the Safekeepers, and then from object storage. A group that the database has left is asked only
     * once, because it may have been removed since.
     *
     * @param current the database's group
     */
    public CompletionStage<Done> delete(Base former, SafekeeperGroup current) {
        SafekeeperGroup group = former.timeline().timeline().group();
        boolean mustAnswer = group.isFirst() || group.equals(current);
        TimelineStore timelines = actor.services().timelines();
        return askSafekeepers(former)
                .thenCompose(reply -> mustAnswer && reply instanceof QuorumReply.Unavailable unavailable
                        ? CompletableFuture.failedStage(new IOException(unavailable.reason()))
                        : timelines.delete(former.timeline().timeline()));
    }

    private CompletionStage<QuorumReply> askSafekeepers(Base former) {
        CompletableFuture<QuorumReply> result = new CompletableFuture<>();
        Behavior<QuorumCommand> quorum = actor.services().quorum().apply(former.timeline());
        Duration limit = actor.timings().prepareTimeout();
        actor.context().spawnAnonymous(Behaviors.<QuorumReply>setup(context -> {
            context.spawnAnonymous(quorum).tell(new QuorumCommand.Delete(context.getSelf()));
            context.setReceiveTimeout(limit, new QuorumReply.Unavailable("the Safekeepers have not answered"));
            return Behaviors.receiveMessage(reply -> {
                result.complete(reply);
                return Behaviors.stopped();
            });
        }));
        return result;
    }
}
