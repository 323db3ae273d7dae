package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The timelines of one round, and what the two stores say about them outside their prefixes.
 *
 * @param all those of either store, without the catalog's
 * @param deleted the source has marked these as deleted
 * @param deferred the source has deleted these in its first day after a recovery, and still keeps their objects
 * @param revived the target has marked these as deleted, but the source has them again
 * @param parents by the child, in the source
 * @param copiedParents the same in the target
 */
record ListedTimelines(
        TimelineId catalog,
        List<TimelineId> all,
        Set<TimelineId> deleted,
        Set<TimelineId> deferred,
        Set<TimelineId> revived,
        Map<TimelineId, TimelineId> parents,
        Map<TimelineId, TimelineId> copiedParents) {

    private static final String ID = "[0-9a-f]{32}";

    /** Lists the timelines of both stores. Blocks. */
    static ListedTimelines list(CopyPass.Source from, ObjectStore target) throws IOException {
        ObjectStore source = from.objects();
        TimelineId catalog = from.catalog().timeline();
        List<String> inSource = source.listDirectories("timelines/");
        // A sweep puts the marker before it removes the deferral, so this order misses neither.
        Set<TimelineId> deferred = Set.copyOf(from.deferredDeletions().call());
        Set<TimelineId> deleted = deletedIn(source);
        List<TimelineId> all = Stream.of(
                        inSource.stream(),
                        target.listDirectories("timelines/").stream(),
                        new Pins(target).timelines(CopyNotes.PREFIX).stream().map(TimelineId::value))
                .flatMap(names -> names)
                .filter(name -> name.matches(ID))
                .distinct()
                .map(TimelineId::new)
                .filter(timeline -> !timeline.equals(catalog))
                .toList();
        Set<TimelineId> revived = new Pins(target)
                .timelines(Pins.DELETED).stream()
                        .filter(timeline -> !deleted.contains(timeline))
                        .filter(timeline -> Collections.binarySearch(inSource, timeline.value()) >= 0)
                        .collect(Collectors.toSet());
        return new ListedTimelines(catalog, all, deleted, deferred, revived, parentsIn(source), parentsIn(target));
    }

    /** A source that was recovered from a copy still has purged timelines, which no further copy may get. Blocks. */
    static Set<TimelineId> deletedIn(ObjectStore source) throws IOException {
        Set<TimelineId> deleted = new HashSet<>(new PurgeMarks(source).all().keySet());
        deleted.addAll(new Pins(source).timelines(Pins.DELETED));
        return deleted;
    }

    private static Map<TimelineId, TimelineId> parentsIn(ObjectStore store) throws IOException {
        Map<TimelineId, TimelineId> parents = new HashMap<>();
        for (String key : store.list("parents/")) {
            if (key.matches("parents/" + ID + "/" + ID)) {
                String[] words = key.split("/", -1);
                parents.putIfAbsent(new TimelineId(words[1]), new TimelineId(words[2]));
            }
        }
        return parents;
    }

    /** Returns the IDs of all timelines, with the catalog's. */
    Set<String> names() {
        return withCatalog().map(TimelineId::value).collect(Collectors.toSet());
    }

    private Stream<TimelineId> withCatalog() {
        return Stream.concat(Stream.of(catalog), all.stream());
    }

    boolean isDeleted(TimelineId timeline) {
        return deleted.contains(timeline);
    }

    boolean isDeletedOrDeferred(TimelineId timeline) {
        return isDeleted(timeline) || deferred.contains(timeline);
    }

    /** Returns a text that changes with the markers of a timeline. */
    String marksOf(TimelineId timeline) {
        return isDeleted(timeline) + " " + revived.contains(timeline) + " " + parents.get(timeline);
    }

    /** Returns false if the target lacks the source's link to the timeline's parent. */
    boolean hasItsLinks(TimelineId timeline) {
        return isDeleted(timeline)
                || !parents.containsKey(timeline)
                || Objects.equals(parents.get(timeline), copiedParents.get(timeline));
    }

    boolean hasAncestorIn(TimelineId timeline, Set<TimelineId> wanted) {
        Set<TimelineId> visited = new HashSet<>();
        for (TimelineId next = timeline; next != null && visited.add(next); ) {
            next = parents.getOrDefault(next, copiedParents.get(next));
            if (next != null && wanted.contains(next)) {
                return true;
            }
        }
        return false;
    }

    /** The result may include the catalog's timeline, which has a parent after a recovery. */
    List<TimelineId> withAncestorIn(Set<TimelineId> wanted) {
        return withCatalog().filter(timeline -> hasAncestorIn(timeline, wanted)).toList();
    }
}
