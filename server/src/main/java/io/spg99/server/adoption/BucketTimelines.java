package io.spg99.server.adoption;

import io.spg99.compute.image.BaseImages;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.control.cluster.UnknownTimelines.Timeline;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.pageserver.commit.CommitReader;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.system.SystemDatabase;
import io.spg99.server.system.SystemTimeline;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.origin.Origin;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Reads what the bucket alone says about its timelines, and deletes them. All methods block. */
public final class BucketTimelines {

    private final ObjectStore objects;
    private final SystemTimeline system;
    private final BaseImages images;
    private final TimelineDeletion deletion;
    private final Pins pins;
    private final TimelineLeftovers leftovers;

    public BucketTimelines(
            ObjectStore objects,
            UploadFence uploads,
            SystemTimeline system,
            BaseImages images,
            TimelineDeletion deletion) {
        this.objects = objects;
        this.system = system;
        this.images = images;
        this.deletion = deletion;
        this.pins = new Pins(objects);
        this.leftovers = new TimelineLeftovers(uploads, pins, deletion);
    }

    /** Returns the reason if a catalog other than this cluster's may use timelines in the bucket. */
    Optional<String> whyShared() throws IOException {
        Optional<String> other = objects.listDirectories("system/").stream()
                .filter(id -> !id.equals(system.id().value()))
                .findFirst();
        if (other.isPresent()) {
            return Optional.of(("another platform has the same bucket and prefix, and may use any timeline that this"
                            + " one does not know: if it is gone for good, delete system/%s/ from the bucket")
                    .formatted(other.get()));
        }
        return system.mismatch();
    }

    /** Returns the timelines in the order of their ids, without the deleted ones and the system database's. */
    List<TimelineId> list() throws IOException {
        List<String> names = objects.listDirectories("timelines/");
        Set<TimelineId> omitted = new HashSet<>(pins.timelines(Pins.DELETED));
        omitted.addAll(system.deferredDeletions(system.recovery()));
        omitted.addAll(system.purgeMarks().all().keySet());
        omitted.add(system.id());
        for (int number = system.latestRecovery(); number > 0; number--) {
            omitted.add(system.base(number).timeline().timeline());
        }
        return names.stream()
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .map(TimelineId::new)
                .filter(id -> !omitted.contains(id))
                .toList();
    }

    /** Returns empty if the timeline has been deleted. */
    Optional<Timeline> describe(TimelineId id) throws IOException {
        // A sweep puts the marker before it removes the deferral, so this order misses neither.
        if (system.isDeletionDeferred(id) || system.purgeMarks().has(id) || pins.isDeleted(id)) {
            return Optional.empty();
        }
        long bytes = new SnapshotStore(objects, id).storedBytes();
        Optional<TimelineOwner> owner = Optional.empty();
        try {
            Optional<Origin> origin = Origin.read(objects, id);
            owner = origin.map(Origin::owner);
            LocatedMoment end = endOf(origin.isPresent() ? sealedBase(origin.get()) : baseOnImage(id));
            return Optional.of(new Timeline(id, owner, bytes, Optional.of(end), Optional.empty()));
        } catch (IOException e) {
            // A damaged timeline must be listed too, so that it can be deleted.
            return Optional.of(
                    new Timeline(id, owner, bytes, Optional.empty(), Optional.of(String.valueOf(e.getMessage()))));
        }
    }

    Leftovers leftOf(TimelineId deleted) throws IOException {
        return leftovers.of(deleted);
    }

    void delete(TimelineId id) throws IOException {
        deletion.delete(id);
    }

    /** Finds the timeline's end. No database uses the timeline, so its ID stands in for the database's ID and name. */
    private LocatedMoment endOf(Base base) throws IOException {
        Commits commits = new CommitReader(objects).read(base.timeline(), Instant.now(), Optional.empty(), 1);
        String id = base.timeline().timeline().value();
        return new LocatedMoment(id, id, StoredBase.of(base), commits.end(), Optional.empty(), commits.lastCommitAt());
    }

    private static Base sealedBase(Origin origin) throws IOException {
        if (origin.owner().databaseId().equals(SystemDatabase.ID)) {
            throw new IOException("it is a copy of the system database, from a recovery that was not used");
        }
        return new Base(origin.sealed().image(), origin.sealed().base());
    }

    /** Only the lost journal had this timeline's image and system identifier, but its objects show both. */
    private Base baseOnImage(TimelineId id) throws IOException {
        if (!pins.parentsOf(id).isEmpty()) {
            throw new IOException("it is a branch or a restore that was never completed");
        }
        Optional<Manifest> manifest = new SnapshotStore(objects, id).newest();
        if (manifest.isPresent()) {
            String image = manifest.get().image();
            return new Base(image, images.base(image, id, manifest.get().systemIdentifier()));
        }
        for (String image : images.keys()) {
            Optional<TimelineBase> base = ifWalBeginsWith(image, id);
            if (base.isPresent()) {
                return new Base(image, base.get());
            }
        }
        throw new IOException("the bucket has neither a snapshot of it nor the beginning of its WAL");
    }

    /** The first record of a timeline is its image's shutdown checkpoint, whose time tells the images apart. */
    private Optional<TimelineBase> ifWalBeginsWith(String image, TimelineId id) throws IOException {
        TimelineBase expected = images.base(image, id, 0);
        // Without first WAL in the base, the reader takes those bytes from the archive.
        TimelineBase empty = new TimelineBase(id, 0, expected.segmentSize(), expected.start(), new byte[0]);
        ByteBuffer wal = ByteBuffer.allocate(expected.firstWal().length).order(ByteOrder.LITTLE_ENDIAN);
        try {
            new WalArchive(objects, id, expected.segmentSize())
                    .read(empty, empty.history(), expected.start(), expected.end(), (at, bytes) -> wal.put(bytes));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
        return Optional.of(images.base(image, id, wal.getLong(WalFiles.SYSTEM_IDENTIFIER_OFFSET)))
                .filter(base -> Arrays.equals(base.firstWal(), wal.array()));
    }
}
