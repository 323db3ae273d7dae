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
 * The control conversation with a Pageserver, which knows of a timeline only what it is told here and what is in object
 * storage.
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
     * The timeline's WAL goes on to {@code end} now; it may be time for a snapshot.
     *
     * @param image   key of the timeline's base image
     * @param history lineage up to {@code end}
     * @param end     two Safekeepers have it up to here
     * @param sources Safekeepers that serve it
     * @param over    the generation that wrote it has ended, or a later one began there: no more will follow soon
     * @param booting a generation is starting, for which clients wait: what is due can wait too, until this is told again
     * @param snapshot the end of the newest snapshot that the sender knows of
     * @param checkpoint where the writer's last checkpoint record begins, which may be after {@code end}. It is present
     *                if the writer follows a {@link SnapshotPlan}. Other writers make many checkpoints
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

    /** Nothing more is written for this timeline once it is answered: its objects may be deleted. */
    record Forget(TimelineId timeline, ActorRef<PageserverReply> replyTo) implements PageserverCommand {}

    /** What a Pageserver's own children tell it. It never travels between nodes. */
    non-sealed interface Private extends PageserverCommand {}
}
