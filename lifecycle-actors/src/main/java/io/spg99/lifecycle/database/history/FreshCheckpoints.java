package io.spg99.lifecycle.database.history;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.children.Computes;
import io.spg99.lifecycle.database.context.DatabaseContext;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.timeline.StorageProgress;
import io.spg99.lifecycle.model.Moment;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Asks a busy writer for a checkpoint just before the moment {@code now} is located. The Pageserver can then make a
 * snapshot there, and the seal replays almost nothing.
 */
public final class FreshCheckpoints {

    /** With a shorter recovery, a seal is no slower if it replays the WAL by itself. */
    private static final Duration LEAST_RECOVERY = Duration.ofSeconds(1);

    /** A checkpoint syncs nothing, so even a gigabyte of changed buffers takes about this long. */
    private static final Duration LIMIT = Duration.ofSeconds(1);

    private static final int MOST_CALLERS = 1000;

    private final DatabaseContext actor;
    private final Computes computes;
    private final StorageProgress storage;
    private final List<Consumer<Existing>> callers = new ArrayList<>();

    public FreshCheckpoints(DatabaseContext actor, Computes computes, StorageProgress storage) {
        this.actor = actor;
        this.computes = computes;
        this.storage = storage;
    }

    /** Calls {@code then} after the checkpoint, after the limit, or at once if none is needed. */
    public void before(Existing database, Moment moment, Consumer<Existing> then) {
        boolean needed = moment.equals(Moment.NOW)
                && storage.recovery(database)
                        .filter(time -> time.compareTo(LEAST_RECOVERY) >= 0)
                        .isPresent();
        if (!needed || callers.size() >= MOST_CALLERS) {
            then.accept(database);
            return;
        }
        if (callers.isEmpty()) {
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
