package io.spg99.snapshot.retention;

import io.spg99.base.thread.IoSupplier;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.snapshot.retention.RuleViolation.Rule;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Checks the rules H1 to H4 over object storage, which it only reads. It looks at names, manifests and pins, and not
 * into layers or WAL. All methods block, and return nothing if the rule holds.
 */
public final class HistoryChecker {

    /**
     * Beside a running platform, objects can vanish between two requests. So a finding counts only if it is made this
     * often.
     */
    private static final int LOOKS = 3;

    /** What a database has asked to keep of a timeline. */
    public record Window(TimelineBase base, Instant keepFrom) {}

    private final ObjectStore objects;
    private final int parallel;
    private final Pins pins;

    /** @param parallel the most requests at once; with 1, the caller's thread makes all of them */
    public HistoryChecker(ObjectStore objects, int parallel) {
        this.objects = objects;
        this.parallel = parallel;
        this.pins = new Pins(objects);
    }

    /** Checks H1 and H3 for every timeline that has an object. It lists the whole storage. */
    public List<RuleViolation> checkAll() throws IOException {
        List<RuleViolation> findings = new ArrayList<>();
        for (TimelineId timeline : LeftoverObjects.timelines(objects)) {
            findings.addAll(complete(timeline));
            findings.addAll(prefix(timeline));
        }
        return findings;
    }

    /**
     * H1: each manifest and hold of the timeline has its layers and its WAL, and pins protect the layers that its
     * ancestors own. A deleted timeline needs nothing. It may run beside a platform.
     */
    public List<RuleViolation> complete(TimelineId timeline) throws IOException {
        return lasting(Rule.H1, timeline, () -> gaps(timeline));
    }

    private List<String> gaps(TimelineId timeline) throws IOException {
        List<String> gaps = new ArrayList<>();
        SnapshotStore store = new SnapshotStore(objects, timeline);
        ManifestHeads.Listing manifests = new ManifestHeads(parallel).list(store);
        Set<String> damaged = new TreeSet<>(manifests.names());
        manifests.readable().forEach(head -> damaged.remove(head.name()));
        damaged.forEach(name -> gaps.add("manifest " + name + " and its copy are damaged"));
        if (!manifests.readable().isEmpty()) {
            gaps.addAll(missingLayers(timeline, manifests.readable()));
            gaps.addAll(missingWal(timeline, manifests.readable()));
            gaps.addAll(missingHeld(store, manifests.names()));
        } else if (damaged.isEmpty()
                && !pins.beginsOnImage(timeline)
                && pins.parentsOf(timeline).isEmpty()) {
            gaps.add("it has no manifest, and the WAL after its base image is deleted");
        }
        return gaps;
    }

    private List<String> missingLayers(TimelineId timeline, List<Head> manifests) throws IOException {
        NavigableSet<String> keys = new TreeSet<>();
        manifests.forEach(head -> head.objects().stream().map(StoredObject::key).forEach(keys::add));
        List<String> gaps = new ArrayList<>();
        Set<String> existing = new HashSet<>();
        for (TimelineId owner :
                keys.stream().map(PageKeys::timelineOf).distinct().toList()) {
            existing.addAll(objects.list(new SnapshotStore(objects, owner).layers()));
        }
        keys.stream().filter(key -> !existing.contains(key)).forEach(key -> gaps.add("layer " + key + " is missing"));
        // Each timeline between this one and the owner of a layer must have pinned that layer on its parent.
        Set<TimelineId> visited = new HashSet<>();
        for (TimelineId child = timeline; visited.add(child); ) {
            keys.removeIf(new SnapshotStore(objects, child)::owns);
            for (TimelineId parent : keys.isEmpty() ? List.<TimelineId>of() : pins.parentsOf(child)) {
                if (pins.of(child, parent).objects().containsAll(keys)) {
                    child = parent;
                    break;
                }
            }
        }
        if (!keys.isEmpty()) {
            gaps.add("no chain of pins protects all of its foreign layers, such as " + keys.first());
        }
        return gaps;
    }

    private List<String> missingWal(TimelineId timeline, List<Head> manifests) throws IOException {
        Head oldest = manifests.getFirst();
        Lsn from = oldest.walStart();
        // The origin has the WAL up to the end of the first manifest.
        Optional<TimelineBase> base =
                Origin.read(objects, timeline).map(origin -> origin.sealed().base());
        if (base.isPresent() && from.equals(base.get().start())) {
            from = base.get().end();
        }
        Lsn end = new WalArchive(objects, timeline, oldest.segmentSize(), parallel).endFrom(from);
        return manifests.stream()
                .filter(head -> head.end().isAfter(end))
                .limit(1)
                .map(head -> "the WAL from " + end + " on is missing, which manifest " + head.name() + " needs")
                .toList();
    }

    private List<String> missingHeld(SnapshotStore store, List<String> names) throws IOException {
        // A generation that runs on the base image holds a name that no manifest has.
        String image = "-%08X".formatted(TimelineBase.CREATION);
        return objects.list(store.holds()).stream()
                .flatMap(hold -> store.heldBy(hold, names.getLast()).stream())
                .filter(name -> !names.contains(name) && !name.endsWith(image))
                .map(name -> "manifest " + name + " is missing, which a generation holds")
                .toList();
    }

    /** H2: the timeline has a starting point without a commit after {@code keepFrom}, and all WAL from there on. */
    public List<RuleViolation> branchable(Window window) throws IOException {
        return lasting(Rule.H2, window.base().timeline(), () -> unreachable(window.base(), window.keepFrom()));
    }

    private List<String> unreachable(TimelineBase base, Instant keepFrom) throws IOException {
        TimelineId timeline = base.timeline();
        List<Head> manifests = new ManifestHeads(parallel)
                .list(new SnapshotStore(objects, timeline))
                .readable();
        Optional<Lsn> from = pins.beginsOnImage(timeline) ? Optional.of(base.start()) : Optional.empty();
        CommitSummaries summaries = new CommitSummaries(objects, timeline, parallel);
        for (Head head : manifests) {
            // The window of a sealed timeline begins with its first manifest at the earliest.
            if (head.end().equals(base.end())
                    || summaries
                            .upperBound(head.name())
                            .filter(bound -> !bound.isAfter(keepFrom))
                            .isPresent()) {
                from = Optional.of(head.walStart());
            }
        }
        if (from.isEmpty()) {
            return List.of("it has no starting point for a cut at " + keepFrom);
        }
        WalArchive archive = new WalArchive(objects, timeline, base.segmentSize(), parallel);
        Lsn needed = manifests.isEmpty() ? base.end() : manifests.getLast().end();
        if (archive.begin(base).isAfter(from.get()) || archive.end(base).end().isBefore(needed)) {
            return List.of("the WAL from " + from.get() + " on has a gap, which a cut at " + keepFrom + " needs");
        }
        return List.of();
    }

    /**
     * H3, as far as it shows without a replay: a sealed timeline was cut within the archived WAL of its source, and its
     * own WAL begins after the cut.
     */
    public List<RuleViolation> prefix(TimelineId timeline) throws IOException {
        return lasting(Rule.H3, timeline, () -> misplacedCut(timeline));
    }

    private List<String> misplacedCut(TimelineId timeline) throws IOException {
        Optional<Origin> origin = Origin.read(objects, timeline);
        if (origin.isEmpty()) {
            return List.of();
        }
        Lsn cut = origin.get().sealed().cut();
        TimelineBase base = origin.get().sealed().base();
        if (base.start().isBefore(cut)) {
            return List.of("its WAL begins at " + base.start() + ", before its cut at " + cut);
        }
        TimelineId source = origin.get().source();
        List<Head> manifests = new ManifestHeads(parallel)
                .list(new SnapshotStore(objects, source))
                .readable();
        if (manifests.isEmpty() || !cut.isAfter(manifests.getLast().end()) || pins.isDeleted(source)) {
            return List.of();
        }
        Lsn end = new WalArchive(objects, source, base.segmentSize(), parallel)
                .endFrom(manifests.getLast().end());
        return end.isBefore(cut)
                ? List.of("it was cut at " + cut + ", but the archive of its source ends at " + end)
                : List.of();
    }

    /**
     * H4: nothing else is stored. It holds only when nothing has been written for a while, every collection that was
     * due has run, and a sweep has followed.
     *
     * @param windows of all timelines that are not deleted, as at their last collection
     */
    public List<RuleViolation> minimal(List<Window> windows, Instant now) throws IOException {
        return new LeftoverObjects(objects, parallel, windows, now).find();
    }

    private List<RuleViolation> lasting(Rule rule, TimelineId timeline, IoSupplier<List<String>> look)
            throws IOException {
        List<String> lasting = new ArrayList<>(once(look));
        for (int i = 1; i < LOOKS && !lasting.isEmpty(); i++) {
            lasting.retainAll(new HashSet<>(once(look)));
        }
        return lasting.isEmpty() || pins.isDeleted(timeline)
                ? List.of()
                : lasting.stream()
                        .map(what -> new RuleViolation(rule, timeline, what))
                        .toList();
    }

    private static List<String> once(IoSupplier<List<String>> look) throws IOException {
        try {
            return look.get();
        } catch (CorruptSnapshotException | FileNotFoundException e) {
            return List.of(String.valueOf(e.getMessage()));
        }
    }
}
