package io.spg99.snapshot.backup;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.backup.CopyAudit.Finding;
import io.spg99.snapshot.backup.CopyIndex.Entry;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.StoredObject;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Updates the copies of the timelines and of the base images during one pass, and collects their faults. An update
 * verifies, mends and copies. A timeline is skipped if both stores list what they listed in the pass before, which
 * costs one request to each. All methods block.
 */
final class CopyUpdates {

    private static final Logger LOG = LoggerFactory.getLogger(CopyUpdates.class);

    static final String IMAGES = "images";

    private final ObjectTransfers transfers;
    private final CopyIndex index;
    private final ReadingShare share;
    private final Instant goneAt;
    private final int parallel;

    /** The faults of each prefix, by its name. Each line begins with the key of an object, or with the prefix. */
    private final Map<String, List<String>> faults = new ConcurrentHashMap<>();

    /** The layers in the copy that could not be mended, by the timeline that owns them. */
    private final Map<TimelineId, Set<String>> damagedLayers = new ConcurrentHashMap<>();

    /** The timelines whose copy has changed since the last complete pass. Their branches may have lost layers. */
    private final Set<TimelineId> disturbed = ConcurrentHashMap.newKeySet();

    /** The prefixes whose share this pass has read. */
    private final Set<String> read = ConcurrentHashMap.newKeySet();

    @FunctionalInterface
    private interface Copier {
        TimelineCopy.Result copy(ObjectTransfers transfers, CopyNotes before) throws IOException;
    }

    /**
     * @param goneAt the time to note for what the source has newly given up
     * @param parallel the most timelines at once
     */
    CopyUpdates(ObjectTransfers transfers, CopyIndex index, ReadingShare share, Instant goneAt, int parallel) {
        this.transfers = transfers;
        this.index = index;
        this.share = share;
        this.goneAt = goneAt;
        this.parallel = parallel;
    }

    List<String> faultsOf(String name) {
        return faults.getOrDefault(name, List.of());
    }

    void updateImages() throws IOException {
        update(IMAGES, new PrefixComparison(transfers, "images/"), Entry.UNFINISHED, dueIn(IMAGES), (own, before) -> {
            new PrefixComparison(own, "images/").copy(key -> true);
            return new TimelineCopy.Result(Map.of(), true);
        });
    }

    /** A failure is thrown, because no database can be recovered without the catalog. */
    void updateCatalog(TimelineId catalog) throws IOException {
        PrefixComparison listed = new PrefixComparison(transfers, TimelineCopy.prefix(catalog));
        update(catalog, listed, false, Entry.UNFINISHED, dueIn(catalog.value()));
    }

    /** The failure of one timeline becomes its fault, and does not hold up the others. */
    void updateAll(ListedTimelines timelines) throws IOException {
        Parallel.map(timelines.all(), parallel, timeline -> {
            attempt(timeline, timelines, false);
            transfers.progress().onTimeline();
            return timeline;
        });
        List<TimelineId> branches = timelines.all().stream()
                .filter(timeline -> timelines.hasAncestorIn(timeline, disturbed))
                .toList();
        disturbed.clear();
        Parallel.map(branches, parallel, timeline -> attempt(timeline, timelines, true));
        Parallel.map(timelines.withAncestorIn(damagedLayers.keySet()), parallel, this::addSharedFaults);
        Set<String> listed = timelines.names();
        index.entries.keySet().removeIf(name -> !name.equals(IMAGES) && !listed.contains(name));
    }

    private TimelineId attempt(TimelineId timeline, ListedTimelines timelines, boolean always) throws IOException {
        try {
            skipOrUpdate(timeline, timelines, always);
        } catch (CopyRefusedException | InterruptedIOException e) {
            throw e;
        } catch (IOException | IllegalArgumentException e) {
            // This ends the pass if the cause is a store that does not answer at all.
            transfers.guard().check();
            LOG.warn("cannot copy a timeline: timeline={} reason={}", timeline, e.toString());
            faults.put(
                    timeline.value(),
                    List.of(TimelineCopy.prefix(timeline) + ": it cannot be copied: " + e.getMessage()));
            Optional<Entry> last = index.entry(timeline.value());
            index.entries.put(
                    timeline.value(),
                    new Entry(
                            Entry.UNFINISHED,
                            last.map(Entry::copy).orElse(Entry.UNFINISHED),
                            newVersion(),
                            last.map(Entry::readAt).orElse(Instant.EPOCH),
                            Instant.MAX));
        }
        return timeline;
    }

    private void skipOrUpdate(TimelineId timeline, ListedTimelines timelines, boolean always) throws IOException {
        String name = timeline.value();
        PrefixComparison listed = new PrefixComparison(transfers, TimelineCopy.prefix(timeline));
        String source = CopyIndex.digest(Stream.of(digest(listed.inSource()), timelines.marksOf(timeline)));
        Optional<Entry> last = index.entry(name);
        Optional<Predicate<String>> due = dueIn(name);
        boolean sameCopy = last.map(Entry::copy).equals(Optional.of(digest(listed.inTarget())));
        if (last.isPresent() && !sameCopy) {
            disturbed.add(timeline);
        }
        // Once in each period, a timeline is updated and checked although nothing shows a change.
        if (!always
                && sameCopy
                && last.orElseThrow().source().equals(source)
                && !due.orElseThrow().test(name)
                && timelines.hasItsLinks(timeline)) {
            Predicate<String> inShare = due.orElseThrow();
            Set<String> damaged = new CopyAudit(transfers, listed)
                    .find(object -> TimelineCopy.isCopied(object.key()) && inShare.test(object.key())).stream()
                            .map(Finding::key)
                            .collect(Collectors.toSet());
            if (damaged.isEmpty()) {
                Entry entry = last.orElseThrow();
                index.entries.put(name, new Entry(source, entry.copy(), entry.version(), share.now(), entry.goneAt()));
                read.add(name);
                return;
            }
            due = Optional.of(damaged::contains);
        }
        update(timeline, listed, timelines.isDeleted(timeline), source, due);
    }

    /** Returns which objects of a prefix are due to be read again; empty if the index does not know the prefix. */
    private Optional<Predicate<String>> dueIn(String name) {
        return index.entry(name).map(entry -> key -> !read.contains(name) && share.includes(key, entry.readAt()));
    }

    private void update(
            TimelineId timeline,
            PrefixComparison listed,
            boolean deleted,
            String source,
            Optional<Predicate<String>> due)
            throws IOException {
        Set<String> layers = new TreeSet<>(update(
                timeline.value(),
                listed,
                source,
                due,
                (own, before) -> new TimelineCopy(own, timeline).run(deleted, before, goneAt)));
        layers.removeIf(key -> !key.contains("/layers/"));
        if (layers.isEmpty()) {
            damagedLayers.remove(timeline);
        } else {
            damagedLayers.put(timeline, layers);
        }
    }

    /** Mends first, because copying reads objects of the target. Returns the keys of those that stay damaged. */
    private Set<String> update(
            String name, PrefixComparison listed, String source, Optional<Predicate<String>> due, Copier copier)
            throws IOException {
        ObjectTransfers own = transfers.forOnePrefix();
        CopyNotes before = CopyNotes.read(own.target(), name);
        Predicate<String> inShare = due.orElse(key -> share.includes(key, before.verifiedUpTo()));
        CopyAudit audit = new CopyAudit(own, listed);
        Set<String> damaged = audit.mend(audit.find(object -> TimelineCopy.isCopied(object.key())
                && (object.modifiedAt().isAfter(before.verifiedUpTo())
                        || before.damaged().contains(object.key())
                        || listed.isShorterThanOriginal(object)
                        || inShare.test(object.key()))));
        TimelineCopy.Result result = copier.copy(own, before);

        List<ListedObject> stored = own.target().describe(listed.prefix());
        // A layer that lacks blocks may have just arrived, or a manifest that needs them.
        List<String> partial = DamageMarks.in(
                        stored.stream().map(ListedObject::key).toList())
                .stream()
                .filter(key -> !damaged.contains(key))
                .toList();
        damaged.addAll(audit.mend(audit.read(partial)));
        Set<String> refused = new TreeSet<>(own.refused());
        stored.stream().map(ListedObject::key).filter(refused::remove).forEach(damaged::add);
        CopyNotes after = new CopyNotes(
                copied(stored)
                        .map(ListedObject::modifiedAt)
                        .max(Comparator.naturalOrder())
                        .orElse(Instant.EPOCH),
                damaged,
                result.gone());
        own.save(name, before, after);

        List<String> lines = new ArrayList<>();
        damaged.forEach(key -> lines.add(describeDamage(key)));
        refused.forEach(key -> lines.add(key + ": it is damaged in the source, so it was not copied"));
        if (lines.isEmpty()) {
            faults.remove(name);
        } else {
            LOG.warn("{} (faults={})", lines.getFirst(), lines.size());
            faults.put(name, lines);
        }
        boolean finished = result.complete() && lines.isEmpty();
        index.entries.put(
                name,
                new Entry(
                        finished ? source : Entry.UNFINISHED,
                        digest(stored),
                        newVersion(),
                        share.now(),
                        after.firstGone()));
        read.add(name);
        return damaged;
    }

    private static String describeDamage(String key) {
        return key
                + (ObjectCheck.lacksChecksum(key)
                        ? ": it is damaged in the copy or in the source, and has no checksum"
                        : ": it is damaged in the copy, and the source has no intact original");
    }

    /** Adds the damaged layers of its ancestors that the copy of a timeline uses. */
    private TimelineId addSharedFaults(TimelineId timeline) throws IOException {
        Set<String> damaged =
                damagedLayers.values().stream().flatMap(Set::stream).collect(Collectors.toSet());
        SnapshotStore snapshots = new SnapshotStore(transfers.target(), timeline);
        List<String> lines = Stream.concat(
                        faultsOf(timeline.value()).stream(),
                        new ManifestHeads(1)
                                .list(snapshots).readable().stream()
                                        .flatMap(head -> head.objects().stream())
                                        .map(StoredObject::key)
                                        .filter(damaged::contains)
                                        .map(CopyUpdates::describeDamage))
                .distinct()
                .toList();
        if (!lines.isEmpty()) {
            faults.put(timeline.value(), lines);
        }
        return timeline;
    }

    /** Records that the pass itself has deleted objects of a timeline, so that its branches are still skipped. */
    void onDeleted(TimelineId timeline) throws IOException {
        String copy = digest(transfers.target().describe(TimelineCopy.prefix(timeline)));
        index.entries.computeIfPresent(
                timeline.value(),
                (name, entry) -> new Entry(Entry.UNFINISHED, copy, newVersion(), entry.readAt(), entry.goneAt()));
    }

    private static String newVersion() {
        return Long.toHexString(UUID.randomUUID().getLeastSignificantBits());
    }

    private static Stream<ListedObject> copied(Collection<ListedObject> objects) {
        return objects.stream().filter(object -> TimelineCopy.isCopied(object.key()));
    }

    private static String digest(Collection<ListedObject> objects) {
        return CopyIndex.digest(copied(objects).map(one -> one.key() + " " + one.bytes() + " " + one.modifiedAt()));
    }
}
