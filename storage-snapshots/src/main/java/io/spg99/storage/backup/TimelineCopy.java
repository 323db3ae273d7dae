package io.spg99.storage.backup;

import io.spg99.storage.object.StoredObject;
import io.spg99.storage.pages.PageKeys;
import io.spg99.storage.snapshot.ManifestHeads;
import io.spg99.storage.snapshot.ManifestHeads.Head;
import io.spg99.storage.snapshot.Origin;
import io.spg99.storage.snapshot.Pins;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.snapshot.TableObject;
import io.spg99.storage.wal.TimelineId;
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
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Brings the copy of one timeline up to date, and deletes nothing. A manifest is copied after all that it needs, so the
 * copy keeps rule H1 at every instant. All methods block.
 */
final class TimelineCopy {

    private static final Logger LOG = LoggerFactory.getLogger(TimelineCopy.class);

    /** Each choice keeps what the earlier ones have copied, so it is over sooner. */
    private static final int MOST_CHOICES = 10;

    /** What a recovery does not use. The copy keeps pins of its own, because it has other manifests than the source. */
    private static final Set<String> NOT_COPIED = Set.of("estate", "hot", "start", "held", "readers", "pins");

    /** What has its own place in the order. */
    private static final Set<String> ORDERED =
            Set.of("wal", "tail", "wal-begin", "layers", "origin", "snapshots", "snapshot-copies", "trimmed");

    private final Transfers transfers;
    private final TimelineId timeline;
    private final String prefix;
    private final SnapshotStore snapshots;

    /** @param snapshots those of the source's manifests that the copy has too, the oldest first */
    private record Choice(Comparison objects, List<Head> snapshots, boolean complete) {}

    TimelineCopy(Transfers transfers, TimelineId timeline) {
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

    /** @param deleted the source has marked the timeline as deleted */
    CopyNotes run(boolean deleted, Instant now) throws IOException {
        CopyNotes before = CopyNotes.read(transfers.target(), timeline.value());
        Choice choice = deleted ? new Choice(new Comparison(transfers, prefix), List.of(), true) : copy();
        Comparison objects = choice.objects();
        Map<String, Instant> gone = new TreeMap<>();
        for (String key : givenUp(deleted, choice, before)) {
            gone.put(key, before.gone().getOrDefault(key, now));
        }
        CopyNotes after = new CopyNotes(objects.followReplacements(before.versions()), gone);
        transfers.save(timeline.value(), before, after);
        return after;
    }

    /** A manifest counts only if the copy has a later one of the source. Otherwise the source may have lost it. */
    private List<String> givenUp(boolean deleted, Choice choice, CopyNotes before) {
        Comparison objects = choice.objects();
        if (deleted || objects.sourceKeys().isEmpty()) {
            return objects.targetKeys().isEmpty() ? List.of() : List.of(prefix);
        }
        if (choice.snapshots().isEmpty()) {
            return List.of();
        }
        String newest = snapshots.manifests() + choice.snapshots().getLast().name();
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

    private Choice copy() throws IOException {
        Choice choice = copyOnce();
        for (int number = 2; number <= MOST_CHOICES && !choice.complete(); number++) {
            Set<String> listed = choice.objects().sourceKeys();
            choice = copyOnce();
            if (choice.objects().sourceKeys().equals(listed)) {
                break;
            }
        }
        if (!choice.complete()) {
            LOG.warn("the source lacks an object of its newest snapshot or of its WAL: timeline={}", timeline);
        }
        return choice;
    }

    private Choice copyOnce() throws IOException {
        // The WAL is listed after the manifests, because it is archived before them.
        List<Head> listed =
                new ManifestHeads(transfers.parallel()).list(snapshots).readable();
        List<String> tails = transfers.source().list(prefix + "tail/");
        Comparison objects = new Comparison(transfers, prefix);
        WalCopy wal = new WalCopy(transfers, timeline, objects);
        if (!wal.begin(tails)) {
            return new Choice(objects, List.of(), false);
        }
        // Without its link, a sealed timeline would seem to begin on the base image.
        new Comparison(transfers, Pins.links(timeline)).copy(key -> true);
        wal.copySegments(listed);
        objects.copy(key -> !NOT_COPIED.contains(kind(key)) && !ORDERED.contains(kind(key)));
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
        return new Choice(objects, complete, listed.isEmpty() || complete.contains(listed.getLast()));
    }

    private String kind(String key) {
        int slash = key.indexOf('/', prefix.length());
        return key.substring(prefix.length(), slash < 0 ? key.length() : slash);
    }

    /** Begins with the newest manifest's, whoever owns them, and returns the manifests that have all theirs. */
    private List<Head> copyLayers(Comparison objects, List<Head> manifests) throws IOException {
        Set<StoredObject> needed = new LinkedHashSet<>();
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
        List<Head> complete = manifests.stream()
                .filter(head -> head.objects().stream().allMatch(object -> present.contains(object.key())))
                .toList();
        pin(complete);
        return complete;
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
                synchronized (transfers) {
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
    private List<Head> publish(Comparison objects, WalCopy wal, List<Head> manifests) throws IOException {
        List<Head> added = wal.withWal(
                manifests.stream().filter(head -> !has(objects, head)).toList());
        if (!manifests.isEmpty()) {
            objects.copy(Origin.key(timeline)::equals);
        }
        objects.copy(keys(snapshots.manifests(), added)::contains);
        List<Head> published =
                manifests.stream().filter(head -> has(objects, head)).toList();
        objects.copy(keys(snapshots.copies(), published)::contains);
        return published;
    }

    private boolean has(Comparison objects, Head manifest) {
        return objects.targetKeys().contains(snapshots.manifests() + manifest.name());
    }

    private static Set<String> keys(String prefix, List<Head> manifests) {
        return manifests.stream().map(head -> prefix + head.name()).collect(Collectors.toSet());
    }
}
