package io.spg99.pageserver.integrity;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.damage.ObjectFormats.Problem;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** Checks the manifests of one timeline, and their copies. */
final class ManifestCheck {

    private final VerificationPass pass;
    private final StoredTimeline timeline;
    private final boolean current;
    private final SnapshotStore store;

    /** @param current false for a timeline that a restore has replaced, and for that of a restore point */
    ManifestCheck(VerificationPass pass, StoredTimeline timeline, boolean current) {
        this.pass = pass;
        this.timeline = timeline;
        this.current = current;
        this.store = new SnapshotStore(pass.bucket(), timeline.id());
    }

    /** Returns the manifests that can be read, the oldest first. */
    List<ManifestHeads.Head> run() throws IOException {
        ManifestHeads.Listing listing = new ManifestHeads(VerificationPass.PARALLEL).list(store);
        NavigableSet<String> names = new TreeSet<>(listing.names());
        List<String> summaries = store.namesBelow(new CommitSummaries(store).summaryPrefix());
        for (String name : listing.copies()) {
            if (!names.contains(name) && (names.higher(name) == null || isUsable(name))) {
                names.add(name);
            }
        }
        lostNewest(names, summaries).ifPresent(names::add);
        Parallel.map(List.copyOf(names), VerificationPass.PARALLEL, name -> {
            // Programs of format 1 wrote neither copies nor summaries.
            boolean hadCopy =
                    summaries.contains(name) || listing.copies().stream().anyMatch(copy -> copy.compareTo(name) <= 0);
            boolean hasOlder =
                    listing.readable().stream().anyMatch(head -> head.name().compareTo(name) < 0);
            check(name, hadCopy, hasOlder, name.equals(names.last()));
            return name;
        });
        return listing.readable();
    }

    /** A collector that has crashed may leave the copy of an old manifest, and delete what that needs. */
    private boolean isUsable(String copy) throws IOException {
        try {
            Manifest manifest = ObjectFormats.readManifest(pass.bucket(), store.copies() + copy);
            for (StoredObject object : store.objectsOf(manifest)) {
                if (!pass.bucket().exists(object.key())) {
                    return false;
                }
            }
            return !archive().begin(timeline.base()).isAfter(manifest.walStart());
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            return false;
        }
    }

    private WalArchive archive() {
        return new WalArchive(pass.bucket(), timeline.id(), timeline.base().segmentSize());
    }

    /** Returns the name of a snapshot that the journal knows, if both its manifest and its copy are gone. */
    private Optional<String> lostNewest(NavigableSet<String> names, List<String> summaries) throws IOException {
        Lsn known = timeline.snapshotEnd();
        boolean hasIt = names.isEmpty()
                ? !known.isAfter(timeline.base().end()) && new Pins(pass.bucket()).beginsOnImage(timeline.id())
                : !SnapshotStore.endOf(names.last()).isBefore(known);
        if (hasIt) {
            return Optional.empty();
        }
        Lsn end = Lsn.max(known, timeline.base().end());
        Optional<String> named = summaries.stream()
                .filter(name -> SnapshotStore.endOf(name).equals(end))
                .findFirst();
        return named.isPresent()
                ? named
                : Optional.of(SnapshotStore.name(
                        end,
                        archive()
                                .lineage(archive().end(timeline.base()).history(), end.plus(-1), end)
                                .generationAt(end.plus(-1))));
    }

    private void check(String name, boolean hadCopy, boolean hasOlder, boolean newest) throws IOException {
        String original = store.manifests() + name;
        String copy = store.copies() + name;
        Optional<Problem> ofOriginal = pass.check(original, ObjectFormats.MANIFEST);
        Optional<Problem> ofCopy = pass.check(copy, ObjectFormats.MANIFEST);
        Effect ifLost = current && newest ? Effect.DATA : Effect.HISTORY;
        if (ofOriginal.isPresent() && ofCopy.isPresent()) {
            boolean replayable = hasOlder || new Pins(pass.bucket()).beginsOnImage(timeline.id());
            Effect effect = replayable ? Effect.NONE : ifLost;
            pass.report(
                    Damage.of(original, Kind.MANIFEST, ofOriginal.get().text() + ", and it has no intact copy", effect),
                    tools -> new ManifestRepair(tools, timeline, name).run(newest, replayable));
        } else if (ofOriginal.isPresent()) {
            // Readers use the copy of a damaged manifest, but they do not look for that of a missing one.
            boolean hidden = ofOriginal.get() == Problem.ABSENT && !hasOlder;
            Effect effect = !hidden || new Pins(pass.bucket()).beginsOnImage(timeline.id()) ? Effect.NONE : ifLost;
            pass.report(
                    Damage.of(original, Kind.MANIFEST, ofOriginal.get().text(), effect),
                    tools -> tools.restore(original, copy));
        } else if (ofCopy.isPresent() && (hadCopy || ofCopy.get() != Problem.ABSENT)) {
            pass.report(
                    Damage.of(copy, Kind.MANIFEST, ofCopy.get().text(), Effect.NONE),
                    tools -> tools.restore(copy, original));
        }
    }
}
