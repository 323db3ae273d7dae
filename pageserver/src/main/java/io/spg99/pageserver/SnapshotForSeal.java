package io.spg99.pageserver;

import io.spg99.base.thread.Blocking;
import io.spg99.pageserver.redo.RedoJob;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.replay.KeptDirectories;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.pageserver.PageserverCommand;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import org.apache.pekko.Done;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.Scheduler;
import org.apache.pekko.actor.typed.javadsl.AskPattern;

/**
 * Lets a seal of a busy timeline begin at a new snapshot. The redo worker must replay that WAL anyway, and it has
 * {@link KeptDirectories kept files}. A seal is right from any earlier snapshot too, so nothing here can make it fail.
 *
 * @param pageserver the one of this node
 * @param limit      for the wait, however well the snapshot advances
 */
public record SnapshotForSeal(
        ActorRef<PageserverCommand> pageserver, WalUploader uploader, Scheduler scheduler, Duration limit) {

    /** Blocks until the snapshot exists, or is not worth the wait. */
    public void await(SealRequest request) throws IOException {
        // The cut for a time is known only after the WAL has been read.
        Optional<Lsn> cut =
                request.cut().lsn().filter(lsn -> request.cut().time().isEmpty());
        Optional<RedoJob> job =
                cut.flatMap(end -> uploader.lastArchived(request.source().timeline())
                        .filter(last -> !last.end().isBefore(end))
                        .map(last -> new RedoJob(
                                request.source(),
                                request.image(),
                                last.history().upTo(end),
                                end,
                                last.sources(),
                                false,
                                false)));
        if (job.isPresent()) {
            Blocking.await(AskPattern.<PageserverCommand, Done>ask(
                            pageserver, replyTo -> new Pageserver.CatchUp(job.get(), replyTo), limit, scheduler)
                    .exceptionally(timeout -> Done.getInstance())
                    .toCompletableFuture());
        }
    }
}
