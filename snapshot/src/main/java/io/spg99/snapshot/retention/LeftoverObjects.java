package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.ReplacedManifests;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.retention.HistoryChecker.Window;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSegmentName;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the objects that break rule H4. For one call of {@link #find}, which blocks. */
final class LeftoverObjects {

    private static final Pattern OF_TIMELINE = Pattern.compile("(?:timelines|parents|deleted)/([0-9a-f]{32})");

    /** The length of a segment's name, without the suffix of a compressed one. */
    private static final int SEGMENT_NAME = 24;

    private final ObjectStore objects;
    private final int parallel;
    private final List<Window> windows;
    private final Instant now;
    private final Pins pins;
    private final List<RuleViolation> findings = new ArrayList<>();

    /** The layers and run tables that the manifests of timelines which are not deleted name. */
    private final Set<String> named = new HashSet<>();

    LeftoverObjects(ObjectStore objects, int parallel, List<Window> windows, Instant now) {
        this.objects = objects;
        this.parallel = parallel;
        this.windows = windows;
        this.now = now;
        this.pins = new Pins(objects);
    }

    /** Returns every timeline that has an object, a link to a parent or a marker of its deletion. */
    static List<TimelineId> timelines(ObjectStore objects) throws IOException {
        List<String> keys = new ArrayList<>();
        for (String prefix : List.of("timelines/", "parents/", Pins.DELETED)) {
            keys.addAll(objects.list(prefix));
        }
        return keys.stream()
                .map(OF_TIMELINE::matcher)
                .filter(Matcher::lookingAt)
                .map(key -> new TimelineId(key.group(1)))
                .distinct()
                .toList();
    }

    List<RuleViolation> find() throws IOException {
        Set<TimelineId> live = new HashSet<>();
        for (Window window : windows) {
            live.add(window.base().timeline());
            checkHistory(window);
        }
        for (TimelineId timeline : timelines(objects)) {
            checkLayersAndPins(timeline);
            if (!live.contains(timeline)) {
                checkDeleted(timeline);
            }
        }
        SealAttempt.due(objects, now).forEach(attempt -> report(attempt.child(), attempt.key()));
        return findings;
    }

    private void checkHistory(Window window) throws IOException {
        TimelineId timeline = window.base().timeline();
        SnapshotStore store = new SnapshotStore(objects, timeline);
        ManifestHeads.Listing listing = new ManifestHeads(parallel).list(store);
        List<Head> manifests = listing.readable();
        if (manifests.isEmpty()) {
            return;
        }
        manifests.forEach(head -> head.objects().forEach(object -> named.add(object.key())));
        named.addAll(new ReplacedManifests(store).kept(objects.list(store.layers()), listing.names()));
        String newest = listing.names().getLast();
        Set<String> held = new HashSet<>();
        for (String hold : objects.list(store.holds())) {
            store.heldBy(hold, newest).ifPresentOrElse(held::add, () -> report(timeline, hold));
        }
        ReaderHolds readers = ReaderHolds.on(store);
        for (ReaderHolds.Renewal renewal : readers.snapshots()) {
            renewal.manifest().ifPresent(held::add);
            if (renewal.untilMillis() < now.toEpochMilli()) {
                report(timeline, renewal.key());
            }
        }
        List<String> marked = store.namesBelow(store.anchors());
        int anchor = anchor(window, manifests);
        // The manifest before the newest may stay as a spare.
        for (int i = 0; i < manifests.size() - 2; i++) {
            String name = manifests.get(i).name();
            boolean kept = i >= anchor && (isMilestone(manifests, i) || marked.contains(name));
            if (!kept && !held.contains(name)) {
                report(timeline, store.manifests() + name);
            }
        }
        for (String prefix : List.of(store.copies(), store.anchors())) {
            store.namesBelow(prefix).stream()
                    .filter(name -> !listing.names().contains(name))
                    .forEach(name -> report(timeline, prefix + name));
        }
        StartHints.stale(objects, timeline, newest).forEach(key -> report(timeline, key));
        if (anchor >= 0) {
            Lsn oldest = manifests.getFirst().walStart();
            checkWal(window.base(), Lsn.min(oldest, readers.walFrom().orElse(oldest)));
        }
    }

    /** Returns the index of the manifest from which the window's first moment is replayed, or -1. */
    private int anchor(Window window, List<Head> manifests) throws IOException {
        CommitSummaries summaries = new CommitSummaries(objects, window.base().timeline(), parallel);
        int anchor = -1;
        for (int i = 0; i < manifests.size(); i++) {
            if (i == manifests.size() - 1 || isMilestone(manifests, i)) {
                Instant lastCommit =
                        summaries.upperBound(manifests.get(i).name()).orElse(Instant.MAX);
                if (lastCommit.isAfter(window.keepFrom())) {
                    break;
                }
                anchor = i;
            }
        }
        return anchor;
    }

    private static boolean isMilestone(List<Head> manifests, int index) {
        return index == 0 || manifests.get(index).isMilestoneAfter(manifests.get(index - 1));
    }

    private void checkWal(TimelineBase base, Lsn neededFrom) throws IOException {
        WalArchive archive = new WalArchive(objects, base.timeline(), base.segmentSize());
        archive.chunks().list().stream()
                .filter(chunk -> !chunk.to().isAfter(neededFrom.segmentStart(base.segmentSize())))
                .forEach(chunk -> report(base.timeline(), chunk.key()));
        String prefix = archive.prefix();
        for (String key : objects.list(prefix)) {
            String name = key.substring(prefix.length(), Math.min(key.length(), prefix.length() + SEGMENT_NAME));
            WalSegmentName.parse(name, base.segmentSize())
                    .filter(segment -> segment.number() < neededFrom.segment(base.segmentSize()))
                    .ifPresent(segment -> report(base.timeline(), key));
        }
    }

    private void checkLayersAndPins(TimelineId timeline) throws IOException {
        objects.list(new SnapshotStore(objects, timeline).layers()).stream()
                .filter(key -> !named.contains(TableObject.originalKey(key)))
                .forEach(key -> report(timeline, key));
        Pins.Pinned pinned = pins.on(timeline, parallel);
        pinned.strayLimits().forEach(key -> report(timeline, key));
        for (TimelineId child : pinned.children()) {
            Set<String> kept = pins.of(child, timeline).objects();
            if (pinned.sealing().contains(child) || kept.isEmpty() || !named.containsAll(kept)) {
                report(timeline, Pins.pins(timeline) + child);
            }
        }
    }

    private void checkDeleted(TimelineId timeline) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, timeline);
        List<String> keys = objects.list(DeletedTimelines.prefix(timeline));
        keys.stream()
                .filter(key -> !store.owns(key) && !key.startsWith(Pins.pins(timeline)))
                .forEach(key -> report(timeline, key));
        if (keys.isEmpty() && DeletedTimelines.isOld(objects, timeline, now)) {
            report(timeline, pins.isDeleted(timeline) ? Pins.DELETED + timeline : Pins.links(timeline));
        }
    }

    private void report(TimelineId timeline, String key) {
        findings.add(new RuleViolation(RuleViolation.Rule.H4, timeline, "nothing needs " + key));
    }
}
