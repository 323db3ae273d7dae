package io.spg99.storage.retention;

import io.spg99.storage.history.Retained;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;

/** Deletes the objects that no history, branch or running generation needs. Blocks. Any number may run at once. */
public final class Collector {

    /**
     * @param grace how long a replaced snapshot, and an object that nothing names, is kept for a reader that has just found it
     * @param mayDelete false while a node that knows nothing of histories may be in the cluster
     */
    public Collector(ObjectStore objects, Duration grace, Clock clock, java.util.function.BooleanSupplier mayDelete) {}

    /** Keeps what is needed to cut the timeline at {@code keepFrom} and at any later time. */
    public Retained collect(TimelineBase base, Instant keepFrom) throws IOException {
        throw new UnsupportedOperationException();
    }

    /** Deletes a timeline, except for what its children need. Repeating it is harmless. */
    public void delete(TimelineId timeline) throws IOException {
        throw new UnsupportedOperationException();
    }

    /** Continues every deletion that is unfinished. */
    public void sweep() throws IOException {
        throw new UnsupportedOperationException();
    }
}
