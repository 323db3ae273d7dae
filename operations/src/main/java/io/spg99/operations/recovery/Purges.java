package io.spg99.operations.recovery;

import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.PurgeMarks;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What the platform has deleted for good, although the bucket or the recovered catalog still has it. A recovery brings
 * none of it back. All methods block.
 *
 * @param timelines each with the time before which the recovered platform keeps its objects
 * @param databases the IDs of those that were purged after the catalog's last commit
 */
record Purges(Map<TimelineId, Instant> timelines, Set<String> databases) {

    static final Purges NONE = new Purges(Map.of(), Set.of());

    static Purges find(ObjectStore bucket, RecoveryRecords system, List<CatalogReader.Entry> databases)
            throws IOException {
        int latest = system.latestRecovery();
        Set<TimelineId> ofSystem = new HashSet<>();
        for (int number = 0; number <= latest; number++) {
            ofSystem.add(system.base(number).timeline().timeline());
        }
        return find(bucket, ofSystem, system.deferredDeletions(CatalogSurvey.lastStarted(system, latest)), databases);
    }

    /**
     * @param ofSystem those of the system database, which the recovered platform releases by itself
     * @param deferred those that the former platform has deleted during its first day
     */
    static Purges find(
            ObjectStore bucket,
            Set<TimelineId> ofSystem,
            List<TimelineId> deferred,
            List<CatalogReader.Entry> databases)
            throws IOException {
        Map<TimelineId, Instant> timelines = new HashMap<>(new PurgeMarks(bucket).all());
        deferred.forEach(timeline -> timelines.putIfAbsent(timeline, Instant.EPOCH));
        Set<TimelineId> deleted = new HashSet<>(timelines.keySet());
        deleted.addAll(new Pins(bucket).timelines(Pins.DELETED));
        Set<String> purged = purgedDatabases(bucket, deleted, databases);
        timelines.keySet().removeAll(ofSystem);
        for (CatalogReader.Entry entry : databases) {
            if (!purged.contains(entry.owner().databaseId())) {
                timelinesOf(entry).forEach(timelines::remove);
            }
        }
        return new Purges(Map.copyOf(timelines), Set.copyOf(purged));
    }

    /**
     * Only two things delete a database's current timeline: a purge, and the end of its history after a restore. A
     * restore leaves a timeline that the catalog does not know, and whose origin names the database.
     */
    private static Set<String> purgedDatabases(
            ObjectStore bucket, Set<TimelineId> deleted, List<CatalogReader.Entry> databases) throws IOException {
        Set<String> purged = new HashSet<>();
        Set<TimelineId> explained = new HashSet<>(deleted);
        for (CatalogReader.Entry entry : databases) {
            explained.addAll(timelinesOf(entry));
            entry.stored()
                    .flatMap(StoredDatabase::base)
                    .filter(base -> deleted.contains(base.timeline().timeline()))
                    .ifPresent(base -> purged.add(entry.owner().databaseId()));
        }
        for (TimelineId timeline : purged.isEmpty() ? List.<TimelineId>of() : storedIn(bucket)) {
            if (!explained.contains(timeline)) {
                purged.removeIf(mayBelongTo(bucket, timeline));
            }
        }
        return purged;
    }

    private static List<TimelineId> timelinesOf(CatalogReader.Entry entry) {
        return entry.stored().map(StoredDatabase::timelines).orElse(List.of());
    }

    /** A sealed timeline whose origin is damaged or lost may be that of any database, because a reset can have made it. */
    private static Predicate<String> mayBelongTo(ObjectStore bucket, TimelineId timeline) throws IOException {
        try {
            Optional<Origin> origin = Origin.read(bucket, timeline);
            if (origin.isPresent()) {
                return origin.get().owner().databaseId()::equals;
            }
            boolean sealed = !new Pins(bucket).parentsOf(timeline).isEmpty()
                    && !new SnapshotStore(bucket, timeline).names().isEmpty();
            return _ -> sealed;
        } catch (CorruptSnapshotException e) {
            return _ -> true;
        }
    }

    /** Returns the timelines of which the bucket has objects, in the order of their IDs. */
    static List<TimelineId> storedIn(ObjectStore bucket) throws IOException {
        return bucket.listDirectories("timelines/").stream()
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .map(TimelineId::new)
                .toList();
    }

    boolean includes(CatalogReader.Entry database) {
        return databases.contains(database.owner().databaseId());
    }

    /** Leaves marks on exactly these timelines, because the recovered platform deletes each that has one. */
    void markIn(ObjectStore bucket) throws IOException {
        PurgeMarks marks = new PurgeMarks(bucket);
        Set<TimelineId> marked = marks.all().keySet();
        for (TimelineId timeline : marked) {
            if (!timelines.containsKey(timeline)) {
                marks.remove(timeline);
            }
        }
        for (Map.Entry<TimelineId, Instant> timeline : timelines.entrySet()) {
            if (!marked.contains(timeline.getKey())) {
                marks.put(timeline.getKey(), timeline.getValue());
            }
        }
    }
}
