package io.spg99.pageserver.integrity;

import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.MalformedWalException;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.safekeeper.ArchiveInventory;
import io.spg99.storage.safekeeper.ArchiveInventory.Entry;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;

/** Checks the WAL archive of one timeline. */
final class WalCheck {

    private static final String NOT_SERVED =
            "the Safekeepers may still have it: start the database, and repair it again";

    private final VerificationPass pass;
    private final StoredTimeline timeline;
    private final TimelineBase base;
    private final boolean current;
    private final List<ManifestHeads.Head> manifests;
    private final ArchiveInventory archive;

    /** @param manifests listed before this call, because WAL is archived before its manifest is published */
    WalCheck(VerificationPass pass, StoredTimeline timeline, boolean current, List<ManifestHeads.Head> manifests)
            throws IOException {
        this.pass = pass;
        this.timeline = timeline;
        this.base = timeline.base();
        this.current = current;
        this.manifests = manifests;
        this.archive = new ArchiveInventory(pass.bucket(), base);
    }

    /** @param allowsGaps before the WAL of the newest manifest */
    void run(boolean allowsGaps) throws IOException {
        Optional<WalHistory> lineage = lineage();
        if (lineage.isEmpty()) {
            return;
        }
        boolean onImage = manifests.isEmpty() || new Pins(pass.bucket()).beginsOnImage(timeline.id());
        Lsn needed = onImage ? base.start() : manifests.getFirst().walStart();
        Lsn end = manifests.isEmpty()
                ? timeline.walEnd()
                : Lsn.max(timeline.walEnd(), manifests.getLast().end());
        new LineageCheck(pass, archive.chunks())
                .run(
                        lineage.get(),
                        allowsGaps && !manifests.isEmpty() ? manifests.getLast().walStart() : needed);
        for (Entry gap : archive.missing(end)) {
            if (allowsGaps
                    && !manifests.isEmpty()
                    && !gap.to().isAfter(manifests.getLast().walStart())) {
                continue;
            }
            if (gap.to().isAfter(needed)) {
                report(gap, ObjectFormats.MISSING);
            } else if (!gap.from().isAfter(archive.begin())) {
                reportBegin(needed);
            }
        }
        List<Entry> entries = archive.entries().stream()
                .filter(entry -> entry.to().isAfter(needed))
                .toList();
        entries.forEach(entry -> pass.count(entry.key()));
        if (pass.readsAll()) {
            read(entries, lineage.get());
        }
    }

    /** Without the history file, no position can be assigned to an object. */
    private Optional<WalHistory> lineage() throws IOException {
        String problem = "it does not describe the generations that wrote the WAL";
        try {
            WalHistory lineage = archive.lineage();
            if (manifests.stream().allMatch(head -> fits(lineage, head))) {
                return Optional.of(lineage);
            }
        } catch (FileNotFoundException e) {
            problem = ObjectFormats.MISSING;
        } catch (DamagedWalException e) {
            problem = "it is not a history file";
        }
        pass.report(
                Damage.of(archive.lineageKey(), Kind.LINEAGE, problem, current ? Effect.BACKUP : Effect.HISTORY),
                tools -> {
                    Optional<byte[]> content =
                            tools.served(timeline.id()).flatMap(served -> archive.encodeLineage(served.history()));
                    if (content.isEmpty()) {
                        return current ? NOT_SERVED : "the Safekeepers no longer have this timeline";
                    }
                    tools.replace(archive.lineageKey(), content.get());
                    return "written again from the Safekeepers' lineage";
                });
        return Optional.empty();
    }

    /** An earlier release archived only complete segments, so a manifest may be newer than the history file. */
    private static boolean fits(WalHistory lineage, ManifestHeads.Head head) {
        if (lineage.lacks(head.end().plus(-1))) {
            return SnapshotStore.generationOf(head.name()) < lineage.first().generation();
        }
        String expected =
                SnapshotStore.name(head.end(), lineage.generationAt(head.end().plus(-1)));
        String newest = SnapshotStore.name(head.end(), lineage.last().generation());
        return head.name().equals(expected) || head.name().compareTo(newest) > 0;
    }

    /** The records of a raw segment have checksums, and may continue in the next one. */
    private void read(List<Entry> entries, WalHistory lineage) throws IOException {
        WalRecordWalker records = null;
        for (Entry entry : entries) {
            if (entry.hasChecksum() && pass.isIntact(entry.key())) {
                continue;
            }
            try {
                byte[] wal = archive.read(entry);
                if (!entry.hasChecksum()) {
                    if (records == null || !records.position().equals(entry.from())) {
                        records = WalRecordWalker.fromSegment(
                                base.systemIdentifier(), base.segmentSize(), lineage, entry.from());
                    }
                    records.accept(ByteBuffer.wrap(wal));
                }
                pass.markIntact(entry.key());
            } catch (DamagedWalException | MalformedWalException e) {
                records = null;
                report(entry, "its length or its checksum is wrong");
            } catch (FileNotFoundException e) {
                // A longer object has replaced it. Otherwise the next pass finds a gap.
                records = null;
            }
        }
    }

    private void report(Entry entry, String problem) throws IOException {
        Optional<ManifestHeads.Head> next = manifests.stream()
                .filter(head -> !head.walStart().isBefore(entry.to()))
                .findFirst();
        String moments = next.isPresent()
                ? "the moments from LSN %s to %s".formatted(entry.from(), describe(next.get()))
                : "the moments from LSN %s on".formatted(entry.from());
        boolean served = current && next.isEmpty();
        pass.report(
                Damage.of(
                        entry.key(),
                        Kind.WAL,
                        "%s, so %s cannot be restored".formatted(problem, moments),
                        served ? Effect.BACKUP : Effect.HISTORY),
                tools -> served
                        ? fetchAgain(tools, entry)
                        : "only a copy of the bucket may still have this WAL; the report ends when it leaves the history");
    }

    private String describe(ManifestHeads.Head head) throws IOException {
        return head.end()
                + new CommitSummaries(pass.bucket(), timeline.id())
                        .upperBound(head.name())
                        .map(time -> " (%s)".formatted(time))
                        .orElse("");
    }

    private String fetchAgain(RepairTools tools, Entry entry) throws IOException {
        Optional<WalUploader.Served> served = tools.served(timeline.id());
        if (served.isEmpty()) {
            return NOT_SERVED;
        }
        tools.replace(entry.key(), archive.encode(entry, served.get().wal()));
        return "fetched again from the Safekeepers";
    }

    private void reportBegin(Lsn needed) {
        Lsn first = archive.entries().stream().map(Entry::from).reduce(needed, Lsn::min);
        String key = archive.beginKey(first.segmentStart(base.segmentSize()));
        pass.report(Damage.of(key, Kind.WAL_BEGIN, ObjectFormats.MISSING, Effect.NONE), tools -> {
            tools.objects().putIfAbsent(archive.beginKey(needed), new byte[0]);
            return "written again";
        });
    }
}
