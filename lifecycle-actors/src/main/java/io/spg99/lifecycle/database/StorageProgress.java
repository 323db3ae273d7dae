package io.spg99.lifecycle.database;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.lifecycle.database.Database.FromPageserver;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.model.Base;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.storage.pageserver.PageserverReply;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.wal.Lsn;
import java.util.Optional;
import org.apache.pekko.actor.typed.ActorRef;

/**
 * Tracks how far a database's WAL and snapshots have come, and passes that on between the quorum, the Pageserver and
 * the writer.
 */
final class StorageProgress {

    private final DatabaseContext actor;
    private final Computes computes;
    private final QuorumChild quorum;
    private final ActorRef<PageserverReply> pageserverReplies;

    private Measures measures = Measures.NONE;

    /** The quorum's last report of the WAL. */
    private Optional<QuorumEvent.Advanced> lastAdvance = Optional.empty();

    StorageProgress(DatabaseContext actor, Computes computes, QuorumChild quorum) {
        this.actor = actor;
        this.computes = computes;
        this.quorum = quorum;
        this.pageserverReplies = actor.context().messageAdapter(PageserverReply.class, FromPageserver::new);
    }

    void onAdvanced(QuorumEvent.Advanced advanced) {
        onWalEnd(advanced.end());
        lastAdvance = Optional.of(advanced);
    }

    void onWalEnd(Lsn end) {
        measures = measures.withWalEnd(end);
    }

    void onSnapshot(PageserverReply.Snapshot snapshot) {
        measures = measures.withSnapshot(snapshot.end(), snapshot.storedBytes());
        quorum.tell(new QuorumCommand.Horizon(snapshot.horizon()));
        computes.tellWriter(new GenerationCommand.SnapshotPublished(snapshot.end()));
    }

    /**
     * Tells the Pageserver where the WAL ends, and whether the database is booting: a snapshot that is due then waits,
     * so that clients need not. A Pageserver that is unavailable is told the next time, or at the next start.
     */
    void tellPageserver(Existing database) {
        lastAdvance.ifPresent(advanced -> {
            Base base = database.made();
            actor.services()
                    .pageservers()
                    .of(base.timeline().timeline())
                    .ifPresent(pageserver -> pageserver.tell(new PageserverCommand.Advance(
                            base.timeline(),
                            base.image(),
                            advanced.history(),
                            advanced.end(),
                            advanced.sources(),
                            advanced.over(),
                            database.lifecycle() == Lifecycle.BOOTING,
                            pageserverReplies)));
        });
    }

    /** Returns only what was reported since the actor recovered. */
    Measures reported() {
        return measures;
    }

    /** Returns the reported measures, completed by the persisted ones. */
    Measures known(Existing database) {
        return measures.or(database.measures());
    }
}
