package io.spg99.snapshot.backup;

import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.backup.ObjectTransfers.Download;
import io.spg99.snapshot.retention.ManifestHeads.Head;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSegmentName;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Copies the archive of one timeline, as one listing has found it. All methods block. */
final class WalCopy {

    private static final Pattern HISTORY = Pattern.compile("/wal/([0-9A-F]{8})\\.history$");
    private static final Pattern SEGMENT = Pattern.compile("/wal/(([0-9A-F]{8})[0-9A-F]{16})(?:\\.zst)?$");
    private static final Pattern TAIL = Pattern.compile("/tail/([0-9A-F]{16})-([0-9A-F]{16})-([0-9A-F]{8})$");
    private static final Pattern BEGIN = Pattern.compile("/wal-begin/([0-9A-F]{16})$");

    private static final Pattern CHUNK = Pattern.compile("/lineage/[0-9A-F]{16}-([0-9A-F]{16})-");

    /** The size of segments does not matter for history files and chunks. */
    private static final int ANY_SEGMENT_SIZE = 1 << 20;

    private final ObjectTransfers transfers;
    private final TimelineId timeline;
    private final PrefixComparison objects;
    private final List<Download> tails = new ArrayList<>();

    WalCopy(ObjectTransfers transfers, TimelineId timeline, PrefixComparison objects) {
        this.transfers = transfers;
        this.timeline = timeline;
        this.objects = objects;
    }

    private static Optional<String> part(Pattern form, int group, String key) {
        Matcher matcher = form.matcher(key);
        return matcher.find() ? Optional.of(matcher.group(group)) : Optional.empty();
    }

    /** Returns true for a tail or a history file that the source no longer has, if the source has a later one. */
    static boolean isSuperseded(String key, Set<String> inSource) {
        return !inSource.contains(key) && (hasLater(TAIL, 2, key, inSource) || hasLater(HISTORY, 1, key, inSource));
    }

    private static boolean hasLater(Pattern form, int group, String key, Set<String> others) {
        return part(form, group, key)
                .filter(own -> others.stream()
                        .flatMap(other -> part(form, group, other).stream())
                        .anyMatch(other -> other.compareTo(own) >= 0))
                .isPresent();
    }

    /**
     * Downloads the tails, which the source replaces within seconds, and copies the history file. WAL of a generation
     * that the history file lacks would make the whole archive unreadable.
     *
     * @param earlierTails listed before the comparison, which can miss both a tail and the object that replaces it
     * @return false if the archive has changed, so that it must be listed again
     */
    boolean begin(List<String> earlierTails) throws IOException {
        boolean complete = earlierTails.stream()
                .filter(TAIL.asPredicate())
                .allMatch(key -> objects.sourceKeys().contains(key));
        for (StoredObject tail : complete ? objects.missing(TAIL.asPredicate()) : List.<StoredObject>of()) {
            Optional<Download> download = transfers.download(tail.key());
            download.ifPresent(tails::add);
            complete &= download.isPresent() || transfers.refused().contains(tail.key());
        }
        copyLineage();
        int described = newest(objects.targetKeys().stream().flatMap(key -> part(HISTORY, 1, key).stream()));
        int written = newest(objects.sourceKeys().stream()
                .flatMap(key -> part(SEGMENT, 2, key).or(() -> part(TAIL, 3, key)).stream()));
        if (complete && described >= written) {
            return true;
        }
        for (Download tail : tails) {
            Files.delete(tail.file());
        }
        return false;
    }

    /** The copy may have older WAL than the source, whose terms are only in the history file that is replaced here. */
    private void copyLineage() throws IOException {
        copyChunks(objects);
        for (StoredObject history : objects.missing(HISTORY.asPredicate())) {
            Optional<Download> download = transfers.download(history.key());
            if (download.isPresent()) {
                keepLineageBefore(download.get());
                transfers.store(List.of(download.get()));
                objects.added(List.of(history.key()));
            }
        }
    }

    private void copyChunks(PrefixComparison listed) throws IOException {
        Lsn begin = targetBegin();
        listed.copy(key ->
                part(CHUNK, 1, key).map(WalCopy::lsn).filter(begin::isBefore).isPresent());
    }

    private void keepLineageBefore(Download history) throws IOException {
        WalHistory next = readHistory(history.key(), history.file());
        if (next.isCut()) {
            WalArchive target = new WalArchive(transfers.target(), timeline, ANY_SEGMENT_SIZE, transfers.parallel());
            // A listing can have this file but miss its chunk. The copy's own would take that name, with fewer terms.
            copyChunks(new PrefixComparison(transfers, target.chunks().prefix()));
            transfers.guard().check();
            target.keepLineageBefore(next);
        }
    }

    /** @throws IllegalArgumentException if the file is damaged */
    static WalHistory readHistory(String key, Path file) throws IOException {
        return WalFiles.parseHistory(
                Files.readString(file, StandardCharsets.ISO_8859_1), Lsn.ZERO, newest(part(HISTORY, 1, key).stream()));
    }

    private Lsn targetBegin() {
        return objects.targetKeys().stream().flatMap(key -> begin(key).stream()).reduce(Lsn.ZERO, Lsn::max);
    }

    private static int newest(Stream<String> generations) {
        return generations.mapToInt(hex -> Integer.parseUnsignedInt(hex, 16)).reduce(TimelineBase.CREATION, Math::max);
    }

    /** Leaves out what the copy has already deleted, and the source keeps only for a replication slot. */
    void copySegments(List<Head> manifests) throws IOException {
        long begin = targetBegin().value();
        Optional<Integer> size = manifests.stream().findFirst().map(Head::segmentSize);
        objects.copy(key -> part(SEGMENT, 1, key)
                .filter(name -> size.flatMap(bytes ->
                                WalSegmentName.parse(name, bytes).map(segment -> segment.number() * bytes >= begin))
                        .orElse(true))
                .isPresent());
    }

    /** The tails come after all segments, because a check takes a gap before a tail for lost WAL. */
    void storeTails() throws IOException {
        transfers.store(tails);
        objects.added(tails.stream().map(Download::key).toList());
    }

    /** Returns those of the manifests whose WAL the target has. */
    List<Head> withWal(List<Head> manifests) throws IOException {
        List<Head> found = new ArrayList<>();
        Lsn end = Lsn.ZERO;
        for (Head head : manifests) {
            // The origin has the WAL of a sealed timeline's first manifest.
            boolean first = SnapshotStore.generationOf(head.name()) == TimelineBase.CREATION;
            if (!first && !head.walStart().isBefore(end)) {
                end = new WalArchive(transfers.target(), timeline, head.segmentSize(), transfers.parallel())
                        .endFrom(head.walStart());
            }
            if (first || !head.end().isAfter(end)) {
                found.add(head);
            }
        }
        return found;
    }

    /** Returns true if the target has WAL that the source has deleted, because it lies before this position. */
    boolean keepsWalBefore(Lsn position) {
        return !objects.surplus(SEGMENT.asPredicate()).isEmpty()
                || objects.surplus(TAIL.asPredicate()).stream()
                        .anyMatch(key -> lsn(part(TAIL, 1, key).orElseThrow()).isBefore(position));
    }

    /** Copies the source's begin marker, unless that lies after this position. */
    void copyBegin(Lsn latest) throws IOException {
        objects.copy(key -> begin(key).filter(begin -> !begin.isAfter(latest)).isPresent());
    }

    private static Optional<Lsn> begin(String key) {
        return part(BEGIN, 1, key).map(WalCopy::lsn);
    }

    private static Lsn lsn(String hex) {
        return new Lsn(Long.parseUnsignedLong(hex, 16));
    }
}
