package io.spg99.storage.safekeeper;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.ArchivedWal.Kind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What a listing found in a timeline's archive. Immutable. */
final class ArchiveListing {

    private final ArchiveLayout layout;
    private final NavigableMap<Long, List<ArchivedWal>> bySegment = new TreeMap<>();
    private final List<Integer> histories = new ArrayList<>();
    private final List<Lsn> begins = new ArrayList<>();

    /** @param keys in any order; they may repeat */
    ArchiveListing(ArchiveLayout layout, Collection<String> keys) {
        this.layout = layout;
        for (String key : new TreeSet<>(keys)) {
            if (key.startsWith(layout.walPrefix())) {
                layout.parseSegment(key).ifPresent(this::add);
                layout.parseHistory(key).ifPresent(histories::add);
            } else if (key.startsWith(layout.tailPrefix())) {
                layout.parseTail(key).ifPresent(this::add);
            } else {
                layout.parseBegin(key).ifPresent(begins::add);
            }
        }
    }

    private void add(ArchivedWal wal) {
        bySegment
                .computeIfAbsent(wal.from().segment(layout.segmentSize()), segment -> new ArrayList<>())
                .add(wal);
    }

    /** All segments and tails, the oldest segment first. */
    Stream<ArchivedWal> wal() {
        return bySegment.values().stream().flatMap(List::stream);
    }

    /** The segments and tails from the begin marker on. */
    Stream<ArchivedWal> keptWal() {
        return wal().filter(wal -> !wal.from().isBefore(deletedBefore()));
    }

    /** The tails, ordered by their beginning. */
    List<ArchivedWal> tails() {
        return wal().filter(wal -> wal.kind() == Kind.TAIL).toList();
    }

    /** The generations that have a history file, in rising order. */
    List<Integer> histories() {
        return List.copyOf(histories);
    }

    /** The positions of the begin markers, in rising order. */
    List<Lsn> begins() {
        return List.copyOf(begins);
    }

    /** The WAL before this position was deleted, or is being deleted. Zero if none was. */
    Lsn deletedBefore() {
        return begins.isEmpty() ? Lsn.ZERO : begins.getLast();
    }

    /** The newest generation that any object names. */
    int newestGeneration() {
        return Stream.concat(histories.stream(), wal().map(ArchivedWal::generation))
                .reduce(TimelineBase.CREATION, Math::max);
    }

    /**
     * Returns {@code history} without the generations that are newer than all stored WAL. Earlier releases could store
     * the history file of a generation that never wrote, and the one before it may have gone on beyond its beginning.
     */
    WalHistory withoutUnusedGenerations(WalHistory history) {
        int newest = keptWal().mapToInt(ArchivedWal::generation).max().orElse(Integer.MAX_VALUE);
        return history.upToGeneration(newest);
    }

    /** Of the objects that have the byte at {@code position}, returns the one that reaches furthest. */
    Optional<ArchivedWal> at(WalHistory history, Lsn position) {
        return inSegmentOf(position).stream()
                .filter(wal -> !wal.from().isAfter(position) && position.isBefore(wal.endAlong(history)))
                .max(Comparator.comparing((ArchivedWal wal) -> wal.endAlong(history))
                        .thenComparingInt(ArchivedWal::generation)
                        .thenComparing(ArchivedWal::kind, Comparator.reverseOrder()));
    }

    /** Where the WAL that follows {@code from} without a gap ends. */
    Lsn endFrom(WalHistory history, Lsn from) {
        Lsn end = from;
        for (Optional<ArchivedWal> wal = at(history, end); wal.isPresent(); wal = at(history, end)) {
            end = wal.get().endAlong(history);
        }
        return end;
    }

    boolean isCovered(ArchivedWal tail) {
        return inSegmentOf(tail.from()).stream().anyMatch(wal -> wal.covers(tail));
    }

    private List<ArchivedWal> inSegmentOf(Lsn position) {
        return bySegment.getOrDefault(position.segment(layout.segmentSize()), List.of());
    }
}
