package io.spg99.pageserver.commit;

import io.spg99.base.time.ClusterClock;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.WalRecordWalker;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.commit.CommitSummary.Pending;
import io.spg99.snapshot.commit.CommitSummary.Setback;
import io.spg99.storage.history.NotableCommit;
import io.spg99.storage.safekeeper.TimelineBase;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.PriorityQueue;

/** Continues a commit summary over the WAL that its {@link #walker} gets, and collects the notable commits in it. */
public final class CommitCollector {

    /** The most notable commits that are kept. A busy database can make one every millisecond. */
    static final int MOST_COMMITS = 1000;

    /** The most characters that their messages have together. */
    static final int MOST_CHARACTERS = 256 << 10;

    /** A writer has at most 100 prepared transactions, and others are pending only for an instant. */
    static final int MOST_PENDING = 200;

    /** Beyond this many, the two oldest become one, and the times between them count as ambiguous. */
    static final int MOST_SETBACKS = 16;

    /** @param notable the oldest first */
    public record Collected(CommitSummary summary, List<NotableCommit> notable) {}

    /**
     * @param severity that of its most severe change; higher for a change that loses more
     * @param rows of all its changes of that severity
     */
    private record Ranked(NotableCommit commit, int severity, double rows, int characters) {}

    private static final Comparator<Ranked> LEAST_NOTABLE_FIRST = Comparator.comparingInt(Ranked::severity)
            .thenComparingDouble(Ranked::rows)
            .thenComparing(ranked -> ranked.commit().before());

    private final WalRecordWalker walker;
    private final Instant unseenUpTo;
    private final Map<Integer, Pending> pending = new LinkedHashMap<>();
    private final PriorityQueue<Ranked> notable = new PriorityQueue<>(LEAST_NOTABLE_FIRST);
    private final List<Setback> setbacks;
    private Lsn lastRecordEnd;
    private int characters;
    private Optional<Instant> latestSeen;
    private Collected atCheckpoint;

    /**
     * @param from the end of a manifest, or of the base image
     * @param before the summary at that position
     */
    public CommitCollector(TimelineBase base, WalHistory history, Lsn from, CommitSummary before) {
        this.unseenUpTo = before.unseenUpTo();
        this.latestSeen = before.latestSeen();
        this.setbacks = new ArrayList<>(before.setbacks());
        this.lastRecordEnd = from;
        this.atCheckpoint = new Collected(before, List.of());
        before.pending().forEach(transaction -> pending.put(transaction.xid(), transaction));
        this.walker = WalRecordWalker.withListener(
                base.systemIdentifier(),
                base.segmentSize(),
                history,
                from,
                new TransactionRecords(majorOf(base), new Progress()));
    }

    /** The walker may begin in the middle of a page, so the version comes from the timeline's first page. */
    private static PostgresMajor majorOf(TimelineBase base) {
        int magic = ByteBuffer.wrap(Arrays.copyOf(base.firstWal(), Short.BYTES))
                .order(ByteOrder.LITTLE_ENDIAN)
                .getChar();
        return PostgresMajor.ofWalMagic(magic).orElse(PostgresMajor.BUNDLED);
    }

    public WalRecordWalker walker() {
        return walker;
    }

    /** Returns what was collected up to the last complete record. */
    public Collected soFar() {
        return new Collected(
                new CommitSummary(latestSeen, unseenUpTo, List.copyOf(pending.values()), setbacks),
                notable.stream()
                        .map(Ranked::commit)
                        .sorted(Comparator.comparing(NotableCommit::before))
                        .toList());
    }

    /** Returns what was collected up to the last checkpoint record, where the next snapshot ends. */
    public Collected atCheckpoint() {
        return atCheckpoint;
    }

    private void add(Setback setback) {
        setbacks.add(setback);
        if (setbacks.size() > MOST_SETBACKS) {
            Setback first = setbacks.removeFirst();
            Setback second = setbacks.getFirst();
            setbacks.set(
                    0,
                    new Setback(
                            second.lsn(),
                            Collections.max(List.of(first.from(), second.from())),
                            Collections.min(List.of(first.to(), second.to()))));
        }
    }

    private void keep(NotableCommit commit, int length) {
        String kind = NotableMessage.KINDS.stream()
                .filter(each -> commit.changes().stream().anyMatch(change -> each.equals(change.kind())))
                .findFirst()
                .orElseThrow();
        double rows = commit.changes().stream()
                .filter(change -> kind.equals(change.kind()))
                .mapToDouble(change -> change.rows().orElse(0L).doubleValue())
                .sum();
        notable.add(new Ranked(commit, -NotableMessage.KINDS.indexOf(kind), rows, length));
        characters += length;
        while (notable.size() > MOST_COMMITS || characters > MOST_CHARACTERS) {
            characters -= notable.remove().characters();
        }
    }

    private final class Progress implements TransactionRecords.Events {

        /** The library writes its message last, so it replaces any that the transaction has forged. */
        @Override
        public void noted(int xid, String message) {
            pending.remove(xid);
            if (pending.size() >= MOST_PENDING) {
                Pending oldest = pending.values().stream()
                        .min(Comparator.comparing(Pending::prepared))
                        .orElseThrow();
                pending.remove(oldest.xid());
            }
            pending.put(xid, new Pending(xid, false, message));
        }

        @Override
        public void prepared(int xid) {
            pending.computeIfPresent(xid, (same, transaction) -> new Pending(xid, true, transaction.message()));
        }

        @Override
        public void committed(int xid, Instant time, Lsn begin) {
            if (latestSeen.isEmpty() || time.isAfter(latestSeen.get())) {
                latestSeen = Optional.of(time);
            } else if (ClusterClock.isAhead(latestSeen.get(), time)) {
                add(new Setback(lastRecordEnd, latestSeen.get(), time));
                latestSeen = Optional.of(time);
            }
            Pending transaction = pending.remove(xid);
            if (transaction != null) {
                String message = transaction.message();
                NotableMessage.parse(message, time, begin).ifPresent(commit -> keep(commit, message.length()));
            }
        }

        @Override
        public void passed(Lsn begin, Lsn end) {
            lastRecordEnd = end;
        }

        @Override
        public void aborted(int xid) {
            pending.remove(xid);
        }

        @Override
        public void restarted() {
            pending.values().removeIf(transaction -> !transaction.prepared());
        }

        @Override
        public void checkpointed() {
            atCheckpoint = soFar();
        }
    }
}
