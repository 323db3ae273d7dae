package io.spg99.snapshot.pages;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectRange;
import java.util.List;

/** A call of {@link PageService} in the form in which it is sent. */
public sealed interface PageRequest {

    /** The timeline that asks. The Pageserver shares its memory fairly among these. */
    TimelineId timeline();

    record Start(TimelineId timeline, int previous) implements PageRequest {}

    record Blocks(TimelineId timeline, List<ObjectRange> ranges) implements PageRequest {

        public Blocks {
            ranges = List.copyOf(ranges);
        }

        /** The size of the answer. */
        public long bytes() {
            return ranges.stream().mapToLong(ObjectRange::length).sum();
        }
    }

    record WholeObject(TimelineId timeline, String key) implements PageRequest {}
}
