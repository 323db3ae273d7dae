package io.spg99.snapshot.retention;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.storage.object.ObjectStore;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;

/**
 * The markers {@code deleted/<id>}, and the objects of the timelines that have one. A marker holds the time of the
 * deletion as ISO 8601 text. All methods block.
 */
record DeletedTimelines(ObjectStore objects, SnapshotRetention snapshots, Clock clock, int parallel, Pins pins) {

    /** For this long, sweeps remove what a compute, a redo worker or a seal still writes for a deleted timeline. */
    private static final Duration LATE_WRITES = Duration.ofHours(1);

    private static final int LONGEST_MARKER = 64;

    static String prefix(TimelineId timeline) {
        return "timelines/" + timeline + "/";
    }

    /** Every seal that puts its pin from now on is refused, so a later listing of the pins is complete. */
    void mark(TimelineId timeline) throws IOException {
        objects.putIfAbsent(Pins.DELETED + timeline, clock.instant().toString().getBytes(US_ASCII));
    }

    /** Deletes all objects of a marked timeline that no child needs, and returns what the children need. */
    Pins.Pinned reclaim(TimelineId timeline) throws IOException {
        Pins.Pinned pinned = pins.on(timeline, parallel);
        if (pinned.children().isEmpty() && !pinned.damaged()) {
            objects.deleteAll(prefix(timeline));
            return pinned;
        }
        List<String> unneeded = new ArrayList<>(pinned.strayLimits());
        objects.list(prefix(timeline)).stream()
                .filter(key -> !isNeeded(timeline, key, pinned))
                .forEach(unneeded::add);
        snapshots.delete(objects, unneeded);
        return pinned;
    }

    /** A running seal reads the archive and the commit times too, so it keeps everything but the snapshots. */
    private boolean isNeeded(TimelineId timeline, String key, Pins.Pinned pinned) {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        if (store.owns(key)) {
            return pinned.damaged() || pinned.pin().objects().contains(TableObject.originalKey(key));
        }
        if (key.startsWith(store.manifests()) || key.startsWith(store.copies())) {
            return false;
        }
        return key.startsWith(Pins.pins(timeline))
                || pinned.damaged()
                || !pinned.sealing().isEmpty();
    }

    /** Returns true if no writer can be left. A marker that cannot be read counts as old. */
    static boolean isOld(ObjectStore objects, TimelineId timeline, Instant now) throws IOException {
        try (InputStream in = objects.open(Pins.DELETED + timeline)) {
            Instant deletedAt = Instant.parse(new String(in.readNBytes(LONGEST_MARKER), US_ASCII));
            return deletedAt.plus(LATE_WRITES).isBefore(now);
        } catch (FileNotFoundException | DateTimeParseException e) {
            return true;
        }
    }

    /** Removes the marker and the links to the parents, if the timeline has no object. Its pins must be gone. */
    void forgetIfEmpty(TimelineId timeline) throws IOException {
        if (objects.list(prefix(timeline)).isEmpty()) {
            objects.deleteAll(Pins.links(timeline));
            objects.delete(Pins.DELETED + timeline);
        }
    }
}
