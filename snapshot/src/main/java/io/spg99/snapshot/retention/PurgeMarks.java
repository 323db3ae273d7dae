package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The empty objects {@code purged/<timeline>-<due>}. Each marks a timeline that the platform has deleted, and whose
 * objects are still kept. Only a copy of a bucket and a recovered platform have them. Unlike {@link Pins#DELETED}, a
 * mark lets no collector delete anything, so an operator who removes it gets the timeline back. All methods block.
 */
public record PurgeMarks(ObjectStore objects) {

    public static final String PREFIX = "purged/";

    private static final Pattern KEY = Pattern.compile(PREFIX + "([0-9a-f]{32})-([0-9A-F]{12,15})");

    /** Returns the marked timelines, each with the time before which a recovered platform must keep it. */
    public Map<TimelineId, Instant> all() throws IOException {
        Map<TimelineId, Instant> due = new HashMap<>();
        for (String key : objects.list(PREFIX)) {
            Matcher parts = KEY.matcher(key);
            if (parts.matches()) {
                due.put(new TimelineId(parts.group(1)), Instant.ofEpochMilli(Long.parseLong(parts.group(2), 16)));
            }
        }
        return due;
    }

    public boolean has(TimelineId timeline) throws IOException {
        return objects.list(PREFIX + timeline).stream().anyMatch(KEY.asMatchPredicate());
    }

    public void put(TimelineId timeline, Instant due) throws IOException {
        objects.putIfAbsent("%s%s-%012X".formatted(PREFIX, timeline, due.toEpochMilli()), new byte[0]);
    }

    public void remove(TimelineId timeline) throws IOException {
        for (String key : objects.list(PREFIX + timeline)) {
            objects.delete(key);
        }
    }
}
