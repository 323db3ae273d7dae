package io.spg99.server.adoption;

import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Finds out what the bucket still has of a deleted timeline, and why. All methods block. */
record TimelineLeftovers(ObjectStore objects, Pins pins, TimelineDeletion deletion) {

    private static final Leftovers UNFINISHED = new Leftovers(1, List.of(), Optional.empty());

    Leftovers of(TimelineId timeline) throws IOException {
        // A pin has only the names of objects.
        if (objects.list("timelines/" + timeline + "/").stream().allMatch(key -> key.startsWith(Pins.pins(timeline)))) {
            return Leftovers.NONE;
        }
        if (!pins.isDeleted(timeline)) {
            Optional<Instant> until = deletion.deferredUntil();
            return new Leftovers(1, List.of(), until);
        }
        List<TimelineOwner> users = users(timeline);
        return users.isEmpty() ? UNFINISHED : new Leftovers(0, users, Optional.empty());
    }

    /** A deleted child only passes on what its own children need. */
    private List<TimelineOwner> users(TimelineId timeline) throws IOException {
        List<TimelineOwner> users = new ArrayList<>();
        Set<TimelineId> seen = new HashSet<>();
        List<TimelineId> open = new ArrayList<>(List.of(timeline));
        while (!open.isEmpty() && users.size() < Leftovers.MOST_USERS) {
            TimelineId next = open.removeLast();
            if (pins.isDeleted(next)) {
                pins.on(next, 1).children().stream().filter(seen::add).forEach(open::add);
            } else {
                Origin.read(objects, next).map(Origin::owner).ifPresent(users::add);
            }
        }
        return users;
    }
}
