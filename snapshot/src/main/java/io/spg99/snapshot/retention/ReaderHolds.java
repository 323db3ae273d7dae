package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What the replicas and the replication slots of a timeline keep from being deleted. All objects are empty.
 *
 * <pre>
 * timelines/&lt;id&gt;/readers/wal-&lt;from&gt;                                  a {@link WalHold}; the highest counts
 * timelines/&lt;id&gt;/readers/snapshot-&lt;until&gt;-&lt;from&gt;-&lt;reader&gt;-&lt;manifest&gt;   one renewal of a {@link SnapshotHold}
 * </pre>
 *
 * <p>The order is that of {@link Pins}. A reader puts its hold, and then checks that a manifest still protects what it
 * needs. A collector deletes manifests, then lists them, and then lists the holds.
 *
 * @param wal the positions of the WAL holds, in rising order
 */
public record ReaderHolds(List<Lsn> wal, List<Renewal> snapshots) {

    private static final Pattern WAL = Pattern.compile("wal-([0-9A-F]{16})");
    private static final Pattern SNAPSHOT = Pattern.compile(
            "snapshot-([0-9A-F]{16})-([0-9A-F]{16})-[0-9A-F]{16}(?:-(" + SnapshotStore.NAME.pattern() + "))?");

    /** @param manifest its name; empty for a snapshot without layers, such as the base image */
    public record Renewal(String key, long untilMillis, Lsn walFrom, Optional<String> manifest) {}

    public ReaderHolds {
        wal = List.copyOf(wal);
        snapshots = List.copyOf(snapshots);
    }

    /** Lists the holds, also those that have expired. Blocks. */
    public static ReaderHolds on(SnapshotStore store) throws IOException {
        List<Lsn> wal = new ArrayList<>();
        List<Renewal> snapshots = new ArrayList<>();
        for (String key : store.objects().list(prefix(store))) {
            String name = key.substring(prefix(store).length());
            Matcher ofWal = WAL.matcher(name);
            Matcher ofSnapshot = SNAPSHOT.matcher(name);
            if (ofWal.matches()) {
                wal.add(new Lsn(number(ofWal, 1)));
            } else if (ofSnapshot.matches()) {
                snapshots.add(new Renewal(
                        key,
                        number(ofSnapshot, 1),
                        new Lsn(number(ofSnapshot, 2)),
                        Optional.ofNullable(ofSnapshot.group(3))));
            }
        }
        return new ReaderHolds(wal, snapshots);
    }

    private static long number(Matcher name, int group) {
        return Long.parseUnsignedLong(name.group(group), 16);
    }

    /** Returns the position from which replication slots need the WAL. */
    public Optional<Lsn> slotsFrom() {
        return wal.stream().reduce(Lsn::max);
    }

    /** Returns the position from which any reader needs the WAL. */
    public Optional<Lsn> walFrom() {
        return Stream.concat(slotsFrom().stream(), snapshots.stream().map(Renewal::walFrom))
                .reduce(Lsn::min);
    }

    /**
     * Returns whether a collector deleted a manifest while a replica took its hold. The layers that the replica reads
     * are then unknown, until its next renewal fails.
     *
     * @param names of all manifests, listed before the holds; not empty
     */
    boolean lacksManifest(List<String> names) {
        return snapshots.stream()
                .flatMap(renewal -> renewal.manifest().stream())
                .anyMatch(name -> name.compareTo(names.getLast()) < 0 && !names.contains(name));
    }

    /** Returns whether a collector that has not seen a hold keeps the WAL from this position on. Blocks. */
    static boolean isKeptWithoutHold(SnapshotStore store, Lsn from) throws IOException {
        if (new Pins(store.objects()).beginsOnImage(store.timeline())) {
            return true;
        }
        List<String> names = store.names();
        if (names.isEmpty()) {
            return false;
        }
        // If a collector has just deleted the oldest manifest, this fails, and the caller repeats its call.
        return !SnapshotStore.endOf(names.getFirst()).isAfter(from)
                || !store.readHead(names.getFirst()).manifest().walStart().isAfter(from);
    }

    static String walKey(SnapshotStore store, Lsn from) {
        return prefix(store) + "wal-%016X".formatted(from.value());
    }

    static String snapshotKey(SnapshotStore store, Manifest manifest, long reader, Instant until) {
        return prefix(store)
                + "snapshot-%016X-%016X-%016X"
                        .formatted(until.toEpochMilli(), manifest.walStart().value(), reader)
                + (manifest.layers().isEmpty() ? "" : "-" + SnapshotStore.name(manifest));
    }

    private static String prefix(SnapshotStore store) {
        return "timelines/" + store.timeline() + "/readers/";
    }
}
