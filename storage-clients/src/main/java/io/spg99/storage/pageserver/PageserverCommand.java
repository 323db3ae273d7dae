package io.spg99.storage.pageserver;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.StorageMessage;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * The control protocol of a Pageserver. A Pageserver knows a timeline only from these messages and from object storage.
 *
 * <pre>
 * while a writer runs, and after it   Advance -> Snapshot, when there is one that is new to the asker
 *                                     Advance -> Progress, unless snapshots fail or stand still
 * the end                             Forget  -> Forgotten
 * </pre>
 */
public sealed interface PageserverCommand extends StorageMessage {

    TimelineId timeline();

    /**
     * Reports that the timeline's WAL now reaches {@code end}, so a snapshot may be due.
     *
     * @param image key of the timeline's base image
     * @param history lineage up to {@code end}
     * @param end two Safekeepers have the WAL up to here
     * @param sources Safekeepers that serve the WAL
     * @param over the generation that wrote this WAL has ended, or a later one began at its end, so no more will follow
     *     soon
     * @param booting clients are waiting for a generation to start, so a due snapshot can wait for the next message
     * @param snapshot the end of the newest snapshot that the sender knows of
     * @param checkpoint where the writer's last checkpoint record begins, which may be after {@code end}. It is present
     *     if the writer follows a {@link SnapshotPlan}. Other writers make many checkpoints
     * @param tenant the name of the database's tenant, because tenants take turns
     */
    record Advance(
            TimelineBase base,
            String image,
            WalHistory history,
            Lsn end,
            List<WalSource> sources,
            boolean over,
            boolean booting,
            ActorRef<PageserverReply> replyTo,
            Lsn snapshot,
            Optional<Lsn> checkpoint,
            String tenant)
            implements PageserverCommand {

        public Advance {
            sources = List.copyOf(sources);
        }

        @Override
        public TimelineId timeline() {
            return base.timeline();
        }
    }

    /** After the answer, the Pageserver writes nothing more for this timeline, so its objects may be deleted. */
    record Forget(TimelineId timeline, ActorRef<PageserverReply> replyTo) implements PageserverCommand {}

    /** What a Pageserver's own children tell it. It never travels between nodes. */
    non-sealed interface Private extends PageserverCommand {}
}
