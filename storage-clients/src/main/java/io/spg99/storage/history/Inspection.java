package io.spg99.storage.history;

import io.spg99.storage.integrity.StoredTimeline;
import java.util.List;
import java.util.Locale;

/**
 * A request to check the objects of one database.
 *
 * @param timelines the current one first, then the former ones, then those of restore points. The list is empty for
 *     the system database, whose timeline is not in the journal
 */
public record Inspection(Mode mode, TimelineOwner owner, List<StoredTimeline> timelines) {

    public enum Mode {
        /** Reads every object at a limited rate. */
        SCRUB,
        VERIFY,
        REPAIR;

        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Inspection {
        timelines = List.copyOf(timelines);
    }
}
