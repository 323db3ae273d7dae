package io.spg99.simulation.world;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.SegmentId;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.simulation.world.Coverage.Visited;
import io.spg99.storage.quorum.QuorumEvent;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Records all that was ever written, promised, acknowledged and served, and checks it against rules W1 to W6. */
final class WalChecker {

    /** This LSN is after every position. */
    static final Lsn NOWHERE = new Lsn(-1L);

    private final SimScheduler scheduler;
    private final Coverage coverage;

    /** What each generation wrote. */
    private final Map<Integer, GenerationWal> truth = new HashMap<>();

    /** The highest position that each Safekeeper has ever had on disk, by generation. */
    private final Map<SafekeeperSim, Map<Integer, Lsn>> held = new HashMap<>();

    /** Per generation, how far commits were acknowledged to clients. */
    private final Map<Integer, Lsn> acknowledged = new TreeMap<>();

    /**
     * The committed history: the longest one in which a commit was acknowledged, or that was served to readers other
     * than Safekeepers.
     */
    private WalHistory committed;

    private Lsn committedEnd;

    /** The Safekeepers whose promises each owner has, by generation. A promise counts only while its disk exists. */
    private final Map<Integer, Map<SimProcess, Set<SafekeeperSim>>> promises = new HashMap<>();

    /** The owner that has chosen where each generation begins. */
    private final Map<Integer, SimProcess> choosers = new HashMap<>();

    private final Map<Integer, QuorumReply.Prepared> prepared = new TreeMap<>();
    /** The lineage of each generation that was chosen or prepared, including its own beginning. */
    private final Map<Integer, WalHistory> begun = new TreeMap<>();

    WalChecker(SimScheduler scheduler, Coverage coverage, GenerationWal creation) {
        this.scheduler = scheduler;
        this.coverage = coverage;
        this.committed = creation.lineage();
        this.committedEnd = creation.end();
        written(creation);
    }

    void written(GenerationWal wal) {
        if (truth.put(wal.generation(), wal) != null) {
            throw new Violation("one history", "two writers of generation=" + wal.generation());
        }
    }

    /** Returns a lineage with the terms that were cut off, as its first generation has really continued them. */
    WalHistory whole(WalHistory lineage) {
        if (!lineage.isCut()) {
            return lineage;
        }
        List<WalHistory.Term> terms =
                new ArrayList<>(wal(lineage.first().generation()).lineage().terms());
        if (!terms.removeLast().equals(lineage.first())) {
            throw new Violation("one history", "a cut has moved the begin of a generation: " + terms(lineage));
        }
        terms.addAll(lineage.terms());
        return new WalHistory(terms);
    }

    // ---- W1 ----

    /** Checks a promise that is sent: the promise and the WAL that it reports must survive a crash at this moment. */
    void promised(SafekeeperSim safekeeper, Owner to, SafekeeperReply.Promised promise) {
        TimelineLog found = probe(safekeeper);
        int generation = promise.generation();
        if (!found.isPromised(generation, to.ownerToken())) {
            throw new Violation(
                    "W1",
                    "%s promises generation=%d to %s, its disk says %d%s"
                            .formatted(
                                    safekeeper,
                                    generation,
                                    to.instance(),
                                    found.view().promised(),
                                    found.view().promised() == generation ? " to another" : ""));
        }
        contains("W1", safekeeper + " would come back", found.view(), promise.history(), promise.flushed());
        if (safekeeper.hasSeat()) {
            hasPromise(safekeeper, to.instance(), generation);
        } else {
            coverage.count(Visited.PROMISES_OF_REPLACED_STORES);
        }
    }

    /** Checks that no two owners both have two promises for one number. */
    private void hasPromise(SafekeeperSim safekeeper, SimProcess owner, int generation) {
        Map<SimProcess, Set<SafekeeperSim>> owners = promises.computeIfAbsent(generation, any -> new HashMap<>());
        if (owners.computeIfAbsent(owner, any -> new HashSet<>()).add(safekeeper)
                && owners.values().stream()
                                .filter(given -> given.contains(safekeeper))
                                .count()
                        > 1) {
            coverage.count(Visited.PROMISES_TAKEN_OVER);
        }
        if (owners.values().stream()
                        .filter(given -> given.size() >= SafekeeperId.QUORUM)
                        .count()
                > 1) {
            throw new Violation("W2", "two Safekeepers promised generation=" + generation + " to each of " + owners);
        }
    }

    /** Checks a flushed position that a Safekeeper reports. */
    void reported(SafekeeperSim safekeeper, int generation, Lsn flushed) {
        TimelineLog.View view = safekeeper.view();
        boolean has = view != null
                && !view.flushed().isBefore(flushed)
                && (view.generation() >= generation
                        || !flushed.isAfter(wal(generation).begin()));
        if (view == null || !has) {
            throw new Violation(
                    "W3",
                    "%s reports %s of generation=%d, its log says %s".formatted(safekeeper, flushed, generation, view));
        }
        changed(safekeeper);
        if (scheduler.chance(0.1)) {
            contains("W1", safekeeper + " would come back", probe(safekeeper).view(), view.history(), flushed);
        }
    }

    /** Checks an Established that a Safekeeper sends. */
    void established(SafekeeperSim safekeeper, Lsn end) {
        TimelineLog.View view = safekeeper.view();
        if (view == null || view.flushed().isBefore(end)) {
            throw new Violation("W3", safekeeper + " is established up to " + end + ", its log says " + view);
        }
        contains(
                "W1",
                safekeeper + " would come back",
                probe(safekeeper).view(),
                whole(view.history()).upTo(end),
                end);
    }

    /** Returns the log that a crash at this moment would leave, if all unsynced writes were lost. */
    private TimelineLog probe(SafekeeperSim safekeeper) {
        coverage.count(Visited.CRASH_PROBES);
        try {
            TimelineLog log = TimelineLog.open(safekeeper.disk().afterPowerCut());
            if (log == null) {
                throw new Violation("W1", safekeeper + " has nothing on its disk");
            }
            return log;
        } catch (IOException e) {
            throw new Violation("W1", safekeeper + " could not be opened after a crash now: " + e, e);
        }
    }

    /**
     * Checks that a restarted Safekeeper still has all that it has reported, unless it died while it was cutting its
     * log.
     */
    void reopened(SafekeeperSim safekeeper, TimelineLog.View before, TimelineLog.View after) {
        if (!safekeeper.diedCutting()) {
            contains("W1", safekeeper + " came back", after, before.history(), before.flushed());
        }
        if (after.promised() < safekeeper.answeredPromise()) {
            throw new Violation(
                    "W1",
                    "%s promised generation=%d and came back with %d"
                            .formatted(safekeeper, safekeeper.answeredPromise(), after.promised()));
        }
    }

    private void contains(String rule, String who, TimelineLog.View view, WalHistory history, Lsn end) {
        if (!whole(history)
                .commonEnd(end, whole(view.history()), view.flushed())
                .equals(end)) {
            throw new Violation(
                    rule,
                    "%s with %s up to %s instead of %s up to %s"
                            .formatted(who, terms(view.history()), view.flushed(), terms(history), end));
        }
    }

    private static String terms(WalHistory history) {
        StringBuilder text = new StringBuilder();
        for (WalHistory.Term term : history.terms()) {
            text.append(text.isEmpty() ? "" : ",")
                    .append(term.generation())
                    .append('@')
                    .append(term.begin());
        }
        return text.toString();
    }

    // ---- W2 ----

    /** A Safekeeper writes WAL that it has taken under a promise for {@code generation}. */
    void taken(SafekeeperSim safekeeper, int generation) {
        if (generation < safekeeper.answeredPromise()) {
            throw new Violation(
                    "W2",
                    "%s takes WAL for generation=%d although it promised %d"
                            .formatted(safekeeper, generation, safekeeper.answeredPromise()));
        }
    }

    void followsNobodyBelow(SafekeeperSim safekeeper, int generation, List<SimConnection> connections) {
        for (SimConnection connection : connections) {
            if (connection.client().equals(safekeeper.instance())
                    && connection.isInUse()
                    && connection.server().generation() > 0
                    && connection.server().generation() < generation) {
                throw new Violation(
                        "W2",
                        "%s promised generation=%d and still follows %s"
                                .formatted(safekeeper, generation, connection.server()));
            }
        }
    }

    // ---- W3 and W6 ----

    /** Checks the changes on a Safekeeper's disk: every byte that its log claims to have must be right. */
    void changed(SafekeeperSim safekeeper) {
        TimelineLog.View view = safekeeper.view();
        if (view == null) {
            return;
        }
        TimelineLog.View known = safekeeper.verified();
        Lsn changed = safekeeper.disk().takeChanged();
        if (view.equals(known) && !changed.isBefore(view.flushed())) {
            return;
        }
        Lsn from = known == null
                ? view.history().begin()
                : Lsn.min(
                        changed,
                        whole(view.history()).commonEnd(view.flushed(), whole(known.history()), known.flushed()));
        verify(safekeeper, view, Lsn.max(from, view.horizon()));
        safekeeper.verified(view);
        if (known == null
                || !known.history().equals(view.history())
                || known.flushed().isBefore(view.flushed())) {
            hold(safekeeper, view);
        }
        if (known != null
                && known.flushed().segment(GenerationWal.SEGMENT_SIZE)
                        < view.flushed().segment(GenerationWal.SEGMENT_SIZE)) {
            coverage.count(Visited.SEGMENTS_COMPLETED);
        }
    }

    /** WAL before {@code position} is removed from a Safekeeper. */
    void removed(SafekeeperSim safekeeper, Lsn position, Lsn horizon) {
        if (position.isAfter(horizon)) {
            throw new Violation(
                    "W6",
                    "%s removes WAL before %s, a snapshot lies beyond %s and that is archived"
                            .formatted(safekeeper, position, horizon));
        }
    }

    /** WAL is archived, and part of a snapshot. */
    void archived(WalHistory history, Lsn end) {
        Lsn quorum = quorum(history.last().generation());
        if (end.isAfter(quorum)) {
            throw new Violation(
                    "W6",
                    "generation=%d is archived up to %s, two Safekeepers have it up to %s"
                            .formatted(history.last().generation(), end, quorum));
        }
        committed("archived", history, end);
    }

    private void verify(SafekeeperSim safekeeper, TimelineLog.View view, Lsn from) {
        if (view.history().lacks(view.horizon().plus(-1))) {
            throw new Violation(
                    "W3",
                    "%s has WAL from %s on, but only the terms %s"
                            .formatted(safekeeper, view.horizon(), terms(view.history())));
        }
        WalHistory history = whole(view.history());
        GenerationWal last = truth.get(history.last().generation());
        if (last == null || !last.lineage().equals(history)) {
            throw new Violation(
                    "W3",
                    "%s has a history that never was: %s instead of %s"
                            .formatted(safekeeper, terms(history), last == null ? "none" : terms(last.lineage())));
        }
        for (int i = 0; i < history.terms().size(); i++) {
            WalHistory.Term term = history.terms().get(i);
            Lsn end = history.endOf(i, view.flushed());
            GenerationWal wal = wal(term.generation());
            for (Lsn at = Lsn.max(from, term.begin()); at.isBefore(end); ) {
                Lsn next =
                        Lsn.min(end, at.segmentStart(GenerationWal.SEGMENT_SIZE).plus(GenerationWal.SEGMENT_SIZE));
                long number = at.segment(GenerationWal.SEGMENT_SIZE);
                byte[] file = safekeeper.disk().durable(new SegmentId(term.generation(), number));
                int count = (int) next.minus(at);
                if (file == null || !wal.matches(at, file, at.offset(GenerationWal.SEGMENT_SIZE), count)) {
                    throw new Violation(
                            "W3",
                            "%s says it has all WAL up to %s, but %s..%s of generation=%d is %s on its disk"
                                    .formatted(
                                            safekeeper,
                                            view.flushed(),
                                            at,
                                            next,
                                            term.generation(),
                                            file == null ? "not" : "not right"));
                }
                at = next;
            }
        }
    }

    private GenerationWal wal(int generation) {
        GenerationWal wal = truth.get(generation);
        if (wal == null) {
            throw new Violation("one history", "nobody wrote generation=" + generation);
        }
        return wal;
    }

    private void hold(SafekeeperSim safekeeper, TimelineLog.View view) {
        Map<Integer, Lsn> mine = held.computeIfAbsent(safekeeper, any -> new HashMap<>());
        WalHistory history = whole(view.history());
        for (int i = 0; i < history.terms().size(); i++) {
            mine.merge(history.terms().get(i).generation(), history.endOf(i, view.flushed()), Lsn::max);
        }
    }

    /** How far two Safekeepers have ever had the WAL of a generation. */
    private Lsn quorum(int generation) {
        Lsn first = Lsn.ZERO;
        Lsn second = Lsn.ZERO;
        for (Map<Integer, Lsn> each : held.values()) {
            Lsn end = each.getOrDefault(generation, Lsn.ZERO);
            if (end.isAfter(first)) {
                second = first;
                first = end;
            } else if (end.isAfter(second)) {
                second = end;
            }
        }
        return second;
    }

    /** WAL that a writer has, of its own and of the generations before it. */
    ByteBuffer read(WalHistory lineage, Lsn from, Lsn to) {
        ByteBuffer all = ByteBuffer.allocate((int) to.minus(from));
        for (Lsn next = from; next.isBefore(to); ) {
            Lsn stop = lineage.termEnd(next, to);
            all.put(wal(lineage.generationAt(next)).slice(next, stop));
            next = stop;
        }
        return all.flip();
    }

    // ---- W4 ----

    /** Checks the WAL that a Safekeeper serves to a reader that is no Safekeeper. It is called as the bytes leave. */
    void given(SafekeeperSim safekeeper, WalHistory lineage, Lsn at, ByteBuffer bytes) {
        Lsn end = at.plus(bytes.remaining());
        right(lineage, at, bytes);
        for (int i = 0; i < lineage.terms().size(); i++) {
            WalHistory.Term term = lineage.terms().get(i);
            Lsn termEnd = lineage.endOf(i, end);
            if (termEnd.isAfter(Lsn.max(at, term.begin()))) {
                Lsn quorum = quorum(term.generation());
                if (termEnd.isAfter(quorum)) {
                    throw new Violation(
                            "W4",
                            "%s gives WAL of generation=%d up to %s, two have it up to %s"
                                    .formatted(safekeeper, term.generation(), termEnd, quorum));
                }
                if (termEnd.equals(quorum)) {
                    coverage.count(Visited.READS_AT_THE_QUORUM_POSITION);
                }
            }
        }
        committed("given to a reader", lineage.upTo(end), end);
    }

    /** Checks that WAL in transit equals what was written. */
    void right(WalHistory lineage, Lsn at, ByteBuffer bytes) {
        Lsn end = at.plus(bytes.remaining());
        for (Lsn next = at; next.isBefore(end); ) {
            int generation = lineage.generationAt(next);
            Lsn stop = lineage.termEnd(next, end);
            ByteBuffer part = bytes.slice(bytes.position() + (int) next.minus(at), (int) stop.minus(next));
            if (!wal(generation).matches(next, part)) {
                throw new Violation(
                        "one history", "what is sent at " + next + " is not what generation=" + generation + " wrote");
            }
            next = stop;
        }
    }

    // ---- W5 and the committed history ----

    /** A writer tells a client that its commit, which ends at {@code end}, is done. */
    void acknowledged(int generation, Lsn end) {
        coverage.count(Visited.COMMITS_ACKNOWLEDGED);
        Lsn quorum = quorum(generation);
        if (end.isAfter(quorum)) {
            throw new Violation(
                    "W5",
                    "generation=%d acknowledges a commit at %s, two Safekeepers have its WAL up to %s"
                            .formatted(generation, end, quorum));
        }
        acknowledged.merge(generation, end, Lsn::max);
        prepared.forEach((later, answer) -> {
            if (later > generation && !includes(answer, generation, end)) {
                throw new Violation("W5", lacks(answer, generation, end));
            }
        });
        committed("acknowledged", wal(generation).lineage().upTo(end), end);
    }

    /** Checks at the loss of a disk that every acknowledged commit is on another one. */
    void lost(SafekeeperSim lost, Collection<SafekeeperSim> all) {
        promises.values().forEach(owners -> owners.values().forEach(given -> given.remove(lost)));
        acknowledged.forEach((generation, end) -> {
            WalHistory history = wal(generation).lineage().upTo(end);
            boolean elsewhere = all.stream()
                    .filter(other -> !other.equals(lost))
                    .anyMatch(other -> {
                        TimelineLog.View view = other.verified();
                        return view != null
                                && history.commonEnd(end, whole(view.history()), view.flushed())
                                        .equals(end);
                    });
            if (!elsewhere) {
                throw new Violation(
                        "W5",
                        "%s was the last to have a commit acknowledged at %s by generation=%d"
                                .formatted(lost, end, generation));
            }
        });
    }

    /** Checks that this history is a prefix of the committed one, or the reverse. */
    private void committed(String what, WalHistory lineage, Lsn end) {
        WalHistory history = whole(lineage);
        Lsn common = history.commonEnd(end, committed, committedEnd);
        if (common.equals(end)) {
            return;
        }
        if (!common.equals(committedEnd)) {
            throw new Violation(
                    "one history",
                    "%s up to %s is %s, which leaves %s up to %s at %s"
                            .formatted(terms(history), end, what, terms(committed), committedEnd, common));
        }
        committed = history;
        committedEnd = end;
    }

    private boolean includes(QuorumReply.Prepared answer, int generation, Lsn end) {
        return !end.isAfter(answer.end()) && whole(answer.history()).generationAt(end.plus(-1)) == generation;
    }

    private static String lacks(QuorumReply.Prepared answer, int generation, Lsn end) {
        return "generation=%d begins at %s with history %s, which lacks a commit acknowledged at %s by generation=%d"
                .formatted(answer.generation(), answer.end(), terms(answer.history()), end, generation);
    }

    /** Checks the position at which a prepared generation will begin. */
    void prepared(SimProcess owner, QuorumReply.Prepared answer) {
        coverage.count(Visited.GENERATIONS_PREPARED);
        acknowledged.forEach((generation, end) -> {
            if (generation < answer.generation() && !includes(answer, generation, end)) {
                throw new Violation("W5", lacks(answer, generation, end));
            }
        });
        prepared.put(answer.generation(), answer);
        beginsOnce(owner, answer.generation(), answer.history(), answer.end());
    }

    /** A standby cannot undo what it has replayed, so its generation must begin with all of that. */
    void keeps(QuorumReply.Prepared answer, WalHistory replayed, Lsn end) {
        if (!whole(replayed)
                .commonEnd(end, whole(answer.history()), answer.end())
                .equals(end)) {
            throw new Violation(
                    "W4",
                    "generation=%d begins at %s with history %s, but its standby has replayed %s up to %s"
                            .formatted(
                                    answer.generation(), answer.end(), terms(answer.history()), terms(replayed), end));
        }
    }

    /** Checks the position to which a generation may recover before it is prepared. */
    void chosen(SimProcess owner, QuorumEvent.Chosen chosen) {
        beginsOnce(owner, chosen.generation(), chosen.history(), chosen.end());
    }

    private void beginsOnce(SimProcess owner, int generation, WalHistory history, Lsn end) {
        SimProcess other = choosers.put(generation, owner);
        if (other != null && !other.equals(owner)) {
            throw new Violation(
                    "one history", "generation=%d is chosen for by %s and by %s".formatted(generation, other, owner));
        }
        WalHistory begins = whole(history).append(generation, end);
        WalHistory before = begun.put(generation, begins);
        if (before != null && !before.equals(begins)) {
            throw new Violation(
                    "one history",
                    "generation=%d begins with history %s, and before that with %s"
                            .formatted(generation, terms(begins), terms(before)));
        }
    }
}
