package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ReplacedManifests;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.damage.SnapshotDamage;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Copies the objects of one timeline that the target lacks, and deletes nothing. A manifest is copied after all that it
 * needs, so the copy keeps rule H1 at every instant. All methods block.
 */
final class TimelineCopy {

    private static final Logger LOG = LoggerFactory.getLogger(TimelineCopy.class);

    /** How often a timeline is listed if it changes meanwhile. Each attempt has less to copy than the one before. */
    private static final int MOST_ATTEMPTS = 10;

    /** What a recovery does not use. The copy keeps pins of its own, because it has other manifests than the source. */
    private static final Set<String> NOT_COPIED = Set.of("estate", "hot", "start", "held", "readers", "pins");

    /** The kinds of which only the key matters. */
    private static final Set<String> MARKERS = Set.of("wal-begin", "trimmed", "anchors");

    /** A manifest can take many megabytes of memory, and many timelines are copied at once. */
    private static final int MANIFESTS_AT_ONCE = 4;

    /** The kinds that {@link #copyOnce} copies at a certain step. */
    private static final Set<String> ORDERED = Set.of(
            "wal", "lineage", "tail", "wal-begin", "layers", "origin", "snapshots", "snapshot-copies", "trimmed");

    private final ObjectTransfers transfers;
    private final TimelineId timeline;
    private final String prefix;
    private final SnapshotStore snapshots;

    /** @param snapshots those of the source's manifests that the copy has too, the oldest first */
    private record Attempt(PrefixComparison objects, List<Head> snapshots, boolean complete) {}

    /**
     * @param gone for {@link CopyNotes#gone}
     * @param complete the target has the source's newest snapshot and its WAL
     */
    record Result(Map<String, Instant> gone, boolean complete) {}

    TimelineCopy(ObjectTransfers transfers, TimelineId timeline) {
        this.transfers = transfers;
        this.timeline = timeline;
        this.prefix = prefix(timeline);
        this.snapshots = new SnapshotStore(transfers.source(), timeline);
    }

    static String prefix(TimelineId timeline) {
        return "timelines/" + timeline + "/";
    }

    static String trimmed(TimelineId timeline) {
        return prefix(timeline) + "trimmed";
    }

    /** Returns false for the objects of a timeline that a recovery does not use. */
    static boolean isCopied(String key) {
        return !NOT_COPIED.contains(kind(key));
    }

    static boolean isMarker(String key) {
        return MARKERS.contains(kind(key)) || DamageMarks.isOne(key);
    }

    /** Returns the word after a timeline's prefix, or nothing for any other key. */
    private static String kind(String key) {
        String[] words = key.split("/", 4);
        return words.length > 2 ? words[2] : "";
    }

    /** @param deleted the source has marked the timeline as deleted */
    Result run(boolean deleted, CopyNotes before, Instant now) throws IOException {
        Attempt attempt = deleted ? new Attempt(new PrefixComparison(transfers, prefix), List.of(), true) : copy();
        Map<String, Instant> gone = new TreeMap<>();
        for (String key : givenUp(deleted, attempt, before)) {
            gone.put(key, before.gone().getOrDefault(key, now));
        }
        return new Result(gone, attempt.complete());
    }

    /** A manifest counts only if the copy has a later one of the source. Otherwise the source may have lost it. */
    private List<String> givenUp(boolean deleted, Attempt attempt, CopyNotes before) {
        PrefixComparison objects = attempt.objects();
        if (deleted || objects.sourceKeys().isEmpty()) {
            return objects.targetKeys().isEmpty() ? List.of() : List.of(prefix);
        }
        if (attempt.snapshots().isEmpty()) {
            return List.of();
        }
        String newest = snapshots.manifests() + attempt.snapshots().getLast().name();
        // What a killed pass has begun to delete stays noted, so that the next one completes it.
        List<String> keys = new ArrayList<>(before.gone().keySet());
        keys.addAll(objects.targetKeys());
        keys.removeIf(key -> !key.startsWith(snapshots.manifests())
                || key.compareTo(newest) > 0
                || objects.sourceKeys().contains(key));
        String trimmed = trimmed(timeline);
        if (objects.sourceKeys().contains(trimmed)
                && (!objects.targetKeys().contains(trimmed) || before.gone().containsKey(trimmed))) {
            keys.add(trimmed);
        }
        return keys;
    }

    private Attempt copy() throws IOException {
        Attempt attempt = copyOnce();
        for (int number = 2; number <= MOST_ATTEMPTS && !attempt.complete(); number++) {
            Set<String> listed = attempt.objects().sourceKeys();
            attempt = copyOnce();
            if (attempt.objects().sourceKeys().equals(listed)) {
                break;
            }
        }
        if (!attempt.complete() && transfers.refused().isEmpty()) {
            LOG.warn("the source lacks an object of its newest snapshot or of its WAL: timeline={}", timeline);
        }
        return attempt;
    }

    private Attempt copyOnce() throws IOException {
        // The WAL is listed after the manifests, because it is archived before them.
        List<Head> listed = new ManifestHeads(Math.min(transfers.parallel(), MANIFESTS_AT_ONCE))
                .list(snapshots)
                .readable();
        List<String> tails = transfers.source().list(prefix + "tail/");
        PrefixComparison objects = new PrefixComparison(transfers, prefix);
        WalCopy wal = new WalCopy(transfers, timeline, objects);
        if (!wal.begin(tails)) {
            return new Attempt(objects, List.of(), false);
        }
        // Without its link, a sealed timeline would seem to begin on the base image.
        new PrefixComparison(transfers, Pins.links(timeline)).copy(key -> true);
        wal.copySegments(listed);
        objects.copy(key -> isCopied(key) && !ORDERED.contains(kind(key)));
        List<Head> withLayers = copyLayers(objects, listed);
        wal.storeTails();
        List<Head> complete = publish(objects, wal, withLayers);
        if (!complete.isEmpty()
                && !wal.keepsWalBefore(complete.getFirst().walStart())
                && objects.surplus(key -> key.startsWith(snapshots.manifests())).isEmpty()) {
            // These markers hide nothing that the copy has, as in a first pass.
            wal.copyBegin(complete.getFirst().walStart());
            objects.copy(trimmed(timeline)::equals);
        }
        return new Attempt(objects, complete, listed.isEmpty() || complete.contains(listed.getLast()));
    }

    /**
     * Copies the layers of these manifests, whoever owns them, beginning with the newest manifest. Returns the
     * manifests that have all their layers.
     */
    private List<Head> copyLayers(PrefixComparison objects, List<Head> manifests) throws IOException {
        Set<StoredObject> needed = new LinkedHashSet<>();
        lostBySource(objects, manifests).forEach(head -> needed.addAll(head.objects()));
        manifests.reversed().forEach(head -> needed.addAll(head.objects()));
        Set<String> present = new HashSet<>(objects.targetKeys());
        Set<String> twins = new HashSet<>(objects.sourceKeys());
        Set<TimelineId> ancestors = needed.stream()
                .filter(object -> !snapshots.owns(object.key()))
                .map(object -> PageKeys.timelineOf(object.key()))
                .collect(Collectors.toSet());
        for (TimelineId ancestor : ancestors) {
            String layers = new SnapshotStore(transfers.source(), ancestor).layers();
            present.addAll(transfers.target().list(layers));
            twins.addAll(transfers.source().list(layers));
        }
        List<StoredObject> missing = new ArrayList<>();
        for (StoredObject object : needed) {
            missing.add(object);
            if (twins.contains(TableObject.copyKey(object.key()))) {
                missing.add(new StoredObject(TableObject.copyKey(object.key()), object.bytes()));
            }
        }
        missing.removeIf(object -> present.contains(object.key()));
        List<String> copied = transfers.copy(missing);
        present.addAll(copied);
        objects.added(copied.stream().filter(snapshots::owns).toList());
        if (!manifests.isEmpty() && withAllLayers(manifests, present).isEmpty()) {
            present.addAll(copyDamagedLayers(objects, manifests.getLast()));
        }
        List<Head> complete = withAllLayers(manifests, present);
        pin(complete);
        return complete;
    }

    /** The target keeps a newest manifest that the source has lost, so it still needs that one's layers. */
    private List<Head> lostBySource(PrefixComparison objects, List<Head> ofSource) throws IOException {
        String newest = snapshots.manifests()
                + (ofSource.isEmpty() ? "" : ofSource.getLast().name());
        Predicate<String> isLater = key -> key.startsWith(snapshots.manifests()) && key.compareTo(newest) > 0;
        if (objects.sourceKeys().isEmpty() || objects.targetKeys().stream().noneMatch(isLater)) {
            return List.of();
        }
        return new ManifestHeads(1)
                .list(new SnapshotStore(transfers.target(), timeline)).readable().stream()
                        .filter(head -> isLater.test(snapshots.manifests() + head.name()))
                        .toList();
    }

    private static List<Head> withAllLayers(List<Head> manifests, Set<String> present) {
        return manifests.stream()
                .filter(head -> head.objects().stream().allMatch(object -> present.contains(object.key())))
                .toList();
    }

    /**
     * A recovery usually does without a damaged layer, by replaying the WAL from an earlier start. If the target has no
     * such start, the layer is copied all the same, so that the database's other tables can be recovered.
     */
    private List<String> copyDamagedLayers(PrefixComparison objects, Head newest) throws IOException {
        List<String> damaged = newest.objects().stream()
                .map(StoredObject::key)
                .filter(key -> snapshots.owns(key) && transfers.refused().contains(key))
                .toList();
        if (damaged.isEmpty()
                || objects.targetKeys().stream().anyMatch(key -> key.startsWith(snapshots.manifests()))
                || new Pins(transfers.source()).beginsOnImage(timeline)) {
            return List.of();
        }
        List<String> copied = new ArrayList<>();
        for (String key : damaged) {
            if (transfers.copyDamaged(key)) {
                copied.add(key);
            }
        }
        objects.added(copied);
        return copied;
    }

    /** Each timeline between this one and the owner of a layer pins that layer on its parent. */
    private void pin(List<Head> manifests) throws IOException {
        Set<String> shared = manifests.stream()
                .flatMap(head -> head.objects().stream())
                .map(StoredObject::key)
                .filter(key -> !snapshots.owns(key))
                .collect(Collectors.toCollection(HashSet::new));
        Pins pins = new Pins(transfers.target());
        Set<TimelineId> visited = new HashSet<>();
        for (TimelineId child = timeline; !shared.isEmpty() && visited.add(child); ) {
            Optional<TimelineId> parent = parentOf(child);
            if (parent.isPresent()) {
                // Two branches may widen the pin of their common parent.
                synchronized (transfers.target()) {
                    if (!pins.keeps(child, parent.get(), shared)) {
                        transfers.guard().check();
                        pins.widen(child, parent.get(), shared);
                    }
                }
                child = parent.get();
                shared.removeIf(new SnapshotStore(transfers.target(), child)::owns);
            }
        }
    }

    private Optional<TimelineId> parentOf(TimelineId child) throws IOException {
        List<TimelineId> known = new Pins(transfers.target()).parentsOf(child);
        return (known.isEmpty() ? new Pins(transfers.source()).parentsOf(child) : known)
                .stream().findFirst();
    }

    /** Returns the manifests that the target has afterwards. */
    private List<Head> publish(PrefixComparison objects, WalCopy wal, List<Head> manifests) throws IOException {
        List<Head> added = wal.withWal(
                manifests.stream().filter(head -> !has(objects, head)).toList());
        if (!manifests.isEmpty()) {
            objects.copy(Origin.key(timeline)::equals);
        }
        objects.copy(keys(snapshots.manifests(), added)::contains);
        List<Head> published =
                manifests.stream().filter(head -> has(objects, head)).toList();
        objects.copy(keys(snapshots.copies(), published)::contains);
        for (Head head : published) {
            if (objects.sourceKeys().contains(new ReplacedManifests(snapshots).key(head.name()))) {
                replaceIfBetter(head.name());
            }
        }
        return published;
    }

    /** A repair has replaced this manifest in the source. The copy keeps its own, unless that one is damaged here too. */
    private void replaceIfBetter(String name) throws IOException {
        Manifest own = new SnapshotStore(transfers.target(), timeline).read(name);
        if (new SnapshotDamage(transfers.target()).isBetter(snapshots.read(name), own)) {
            // The twin is first, because only the manifest tells the next pass that this is not done.
            transfers.replace(snapshots.copies() + name);
            transfers.replace(snapshots.manifests() + name);
        }
    }

    private boolean has(PrefixComparison objects, Head manifest) {
        return objects.targetKeys().contains(snapshots.manifests() + manifest.name());
    }

    private static Set<String> keys(String prefix, List<Head> manifests) {
        return manifests.stream().map(head -> prefix + head.name()).collect(Collectors.toSet());
    }
}
