package io.spg99.lifecycle.database.history;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.model.Moment;
import io.spg99.postgres.wal.Lsn;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Asks a busy writer for a checkpoint just before the moment {@code now} is located. The Pageserver can then make a
 * snapshot there, and the seal replays almost nothing.
 */
public final class FreshCheckpoints {

    /** With a shorter recovery, a seal is no slower if it replays the WAL by itself. */
    private static final Duration LEAST_RECOVERY = Duration.ofSeconds(1);

    /**
     * Another checkpoint needs this much new WAL. A recovery also has a fixed cost, so an idle template can report a long
     * one. A checkpoint would then give each of its copies another moment, and they could not share a replay.
     */
    private static final long LEAST_NEW_WAL = 1 << 20;

    /** A checkpoint syncs nothing, so even a gigabyte of changed buffers takes about this long. */
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private static final int MOST_CALLERS = 1000;

    private final DatabaseContext actor;
    private final Computes computes;
    private final StorageProgress storage;
    private final List<Consumer<Existing>> callers = new ArrayList<>();

    /** The known end of the WAL when the last checkpoint was asked for. */
    private Optional<Lsn> askedAt = Optional.empty();

    public FreshCheckpoints(DatabaseContext actor, Computes computes, StorageProgress storage) {
        this.actor = actor;
        this.computes = computes;
        this.storage = storage;
    }

    /** Calls {@code then} after the checkpoint, after the limit, or at once if none is needed. */
    public void before(Existing database, Moment moment, Consumer<Existing> then) {
        Lsn end = storage.known(database).walEnd().orElse(Lsn.ZERO);
        boolean isNew = askedAt.map(asked -> end.minus(asked) >= LEAST_NEW_WAL).orElse(true);
        boolean needed = moment.equals(Moment.NOW)
                && (isNew || !callers.isEmpty())
                && storage.recovery(database)
                        .filter(time -> time.compareTo(LEAST_RECOVERY) >= 0)
                        .isPresent();
        if (!needed || callers.size() >= MOST_CALLERS) {
            then.accept(database);
            return;
        }
        if (callers.isEmpty()) {
            askedAt = Optional.of(end);
            computes.tellWriter(GenerationCommand.Checkpoint.INSTANCE);
            actor.timers().start(DatabaseTimer.FRESH_CHECKPOINT, LIMIT);
        }
        callers.add(then);
    }

    /** Handles the writer's answer, and {@link DatabaseTimer#FRESH_CHECKPOINT}. */
    public void release(Existing database) {
        actor.timers().cancel(DatabaseTimer.FRESH_CHECKPOINT);
        List<Consumer<Existing>> released = List.copyOf(callers);
        callers.clear();
        released.forEach(then -> then.accept(database));
    }
}
