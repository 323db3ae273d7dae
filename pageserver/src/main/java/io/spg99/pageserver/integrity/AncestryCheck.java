package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.Pin;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.damage.ObjectFormats.Problem;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.snapshot.retention.SnapshotRetention;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks what ties a branch or a restored timeline to its source: the origin, and the pins on the shared layers. */
record AncestryCheck(VerificationPass pass, StoredTimeline timeline, TimelineOwner owner) {

    private Pins pins() {
        return new Pins(pass.bucket());
    }

    void run() throws IOException {
        List<TimelineId> parents = pins().parentsOf(timeline.id());
        String origin = Origin.key(timeline.id());
        Optional<String> problem = pass.check(origin, ObjectFormats.ORIGIN).map(Problem::text);
        if (problem.isEmpty() && parents.isEmpty()) {
            reportLink(Origin.read(pass.bucket(), timeline.id()).orElseThrow().source());
        } else if (problem.isPresent()
                && !parents.isEmpty()
                && (pass.bucket().exists(origin) || firstManifest().isPresent())) {
            pass.report(
                    Damage.of(origin, Kind.ORIGIN, problem.get(), Effect.NONE),
                    tools -> rebuildOrigin(tools, parents.getFirst()));
        }
        Set<TimelineId> visited = new HashSet<>();
        for (TimelineId child = timeline.id(); visited.add(child); ) {
            for (TimelineId parent : pins().parentsOf(child)) {
                checkPin(child, parent);
            }
            child = pins().parentsOf(child).stream().findFirst().orElse(child);
        }
    }

    private void reportLink(TimelineId parent) {
        String key = Pins.links(timeline.id()) + parent;
        pass.report(Damage.of(key, Kind.PIN, ObjectFormats.MISSING, Effect.NONE), tools -> {
            tools.objects().putIfAbsent(key, new byte[0]);
            return "written again";
        });
    }

    private Optional<Manifest> firstManifest() throws IOException {
        try {
            return Optional.of(new SnapshotStore(pass.bucket(), timeline.id())
                    .read(SnapshotStore.name(timeline.base().end(), TimelineBase.CREATION)));
        } catch (FileNotFoundException | CorruptSnapshotException e) {
            return Optional.empty();
        }
    }

    /** The journal has the other facts of the seal, so the origin matters only as a copy of the first manifest. */
    private String rebuildOrigin(RepairTools tools, TimelineId source) throws IOException {
        String key = Origin.key(timeline.id());
        Optional<Manifest> first = firstManifest();
        if (first.isEmpty()) {
            tools.objects().delete(key);
            return "deleted, because the timeline no longer has the manifest that it contained";
        }
        Sealed sealed = new Sealed(timeline.image(), timeline.base(), Lsn.ZERO, Optional.empty(), List.of(), 0);
        Instant madeAt = Instant.ofEpochMilli(first.get().madeAtMillis());
        tools.replace(key, new Origin(sealed, source, owner, madeAt, first.get()).encode());
        return "rebuilt from the timeline's first manifest";
    }

    private void checkPin(TimelineId child, TimelineId parent) throws IOException {
        boolean readable = true;
        for (String key : pass.bucket().list(Pins.pins(parent) + child)) {
            Optional<String> problem = pass.checkIfPresent(key, ObjectFormats.PIN);
            readable &= problem.isEmpty();
            problem.ifPresent(what -> pass.report(Damage.of(key, Kind.PIN, what, Effect.NONE), tools -> {
                tools.replace(key, new Pin(shared(child), Optional.empty()).encode());
                return "rebuilt from the manifests of the timeline";
            }));
        }
        // The pin is read first, because a collector narrows it after it has deleted manifests.
        if (readable
                && !pins().of(child, parent)
                        .objects()
                        .containsAll(sharedIfKnown(child).orElse(Set.of()))) {
            String problem = "it is missing, so nothing keeps the layers that this database shares from being deleted";
            pass.report(Damage.of(Pins.pins(parent) + child, Kind.PIN, problem, Effect.BACKUP), tools -> {
                pins().restore(child, parent, shared(child));
                return "rebuilt from the manifests of the timeline";
            });
        }
    }

    private Set<String> shared(TimelineId child) throws IOException {
        return sharedIfKnown(child)
                .orElseThrow(
                        () -> new IOException("a manifest or a pin of timeline " + child + " must be repaired first"));
    }

    /** Returns the objects of ancestors that a timeline and its branches need. */
    private Optional<Set<String>> sharedIfKnown(TimelineId child) throws IOException {
        SnapshotStore store = new SnapshotStore(pass.bucket(), child);
        SnapshotRetention.Needed needed = new SnapshotRetention(Duration.ZERO, VerificationPass.PARALLEL).needed(store);
        boolean known =
                needed.isKnown() || (pins().isDeleted(child) && !needed.pinned().damaged());
        return known ? Optional.of(store.foreign(needed.objects())) : Optional.empty();
    }
}
