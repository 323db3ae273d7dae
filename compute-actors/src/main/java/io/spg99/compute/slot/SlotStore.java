package io.spg99.compute.slot;

import io.spg99.compute.disk.DiskShare;
import io.spg99.compute.slot.SlotSession.Live;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.retention.WalHold;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Stores the slots of one writer in its own WAL, keeps what they need, and enforces their limits. It blocks. */
public final class SlotStore {

    private static final Logger LOG = LoggerFactory.getLogger(SlotStore.class);

    /** The limit of each statement before a stop. If it passes, consumers only see more repeats. */
    private static final Duration LAST_LIMIT = Duration.ofSeconds(3);

    private final WriterAddress writer;
    private final Path pgdata;
    private final int segmentSize;
    private final Optional<WalHold> hold;
    private final SlotLimits limits;
    private final Optional<DiskShare> disk;

    /**
     * The slots that were at risk in the last round. No other slot is dropped at a limit, so that a warning comes first.
     * It does not depend on the report, which a failed round lacks, and which leaves out a slot that is being created.
     */
    private volatile Set<String> atRisk = Set.of();

    /** Where this writer has put the hold; zero before it has. */
    private volatile Lsn held = Lsn.ZERO;

    /** The reasons for drops that no report has told yet. A round can fail after a drop. */
    private final Map<String, String> dropped = new ConcurrentHashMap<>();

    /** The store also limits the slots to the server's share of the disk. */
    public SlotStore(
            WriterAddress writer,
            Path pgdata,
            int segmentSize,
            Optional<WalHold> hold,
            SlotLimits limits,
            Optional<DiskShare> disk) {
        this.disk = disk;
        this.writer = writer;
        this.pgdata = pgdata;
        this.segmentSize = segmentSize;
        this.hold = hold;
        this.limits = limits;
    }

    /** Stores the slots that have changed or progressed. It fails if the quorum is missing for too long. */
    public SlotReport storeProgress() throws IOException, SQLException {
        return round(AgentSession.ANSWER_LIMIT, false);
    }

    /** Stores the exact positions, because the writer is about to end. */
    public Optional<SlotReport> storeLast() {
        try {
            return Optional.of(round(LAST_LIMIT, true));
        } catch (IOException | SQLException e) {
            LOG.info(
                    "cannot store the last positions of the slots, so consumers will see repeats: reason={}",
                    e.toString());
            return Optional.empty();
        }
    }

    private SlotReport round(Duration limit, boolean last) throws IOException, SQLException {
        try (Connection connection = AgentSession.open(writer.socket().orElseThrow(), limit)) {
            SlotSession session = new SlotSession(connection);
            session.lock(SlotRequest.STORE);
            // These two come first: a slot that the capture misses has a later change and restarts at later WAL.
            Lsn end = session.quorumPosition();
            long change = session.unstoredChange();
            Set<String> warned = atRisk;
            List<Live> live;
            do {
                live = dropExcessive(session, session.capture(), end, warned);
            } while (!store(session, live, last || change != 0));
            session.moveKeeperToStored();
            if (!last) {
                moveHold(session, live, end);
                if (change != 0) {
                    session.markStored(change);
                }
                if (!dropped.isEmpty()) {
                    // Only a checkpoint removes the WAL of a dropped slot.
                    session.checkpoint();
                }
            }
            return report(live, end);
        }
    }

    /** Returns the slots that remain. */
    private List<Live> dropExcessive(SlotSession session, List<Live> live, Lsn end, Set<String> warned)
            throws SQLException {
        atRisk = live.stream()
                .map(slot -> describe(slot, end))
                .filter(slot -> SlotReport.Usage.isAtRisk(slot.usage()))
                .map(SlotReport.Slot::name)
                .collect(Collectors.toUnmodifiableSet());
        List<Live> remaining = new ArrayList<>();
        for (Live slot : live) {
            SlotReport.Usage usage = describe(slot, end).usage();
            if (usage.ratio() <= 1
                    || !warned.contains(slot.state().name())
                    || !drop(session, slot, usage.description())) {
                remaining.add(slot);
            }
        }
        return remaining;
    }

    private boolean drop(SlotSession session, Live slot, String reason) throws SQLException {
        boolean gone = session.drop(slot.state().name());
        if (gone) {
            dropped.put(slot.state().name(), reason);
        }
        return gone;
    }

    /** Returns false if a slot has moved since the capture, and a checkpoint may have removed its snapshot. */
    private boolean store(SlotSession session, List<Live> live, boolean exactly) throws IOException, SQLException {
        Map<String, SlotState> stored = new HashMap<>();
        session.stored().forEach(slot -> stored.put(slot.name(), slot));
        for (SlotState slot :
                live.stream().filter(Live::persistent).map(Live::state).toList()) {
            SlotState before = stored.remove(slot.name());
            if (before == null || (exactly ? !slot.equals(before) : slot.hasProgressedFrom(before))) {
                Optional<byte[]> snapshot = readSnapshot(slot);
                if (snapshot.isEmpty() && !session.restartsAt(slot.name(), slot.restart())) {
                    return false;
                }
                session.store(slot, snapshot);
            }
        }
        for (String gone : stored.keySet()) {
            session.delete(gone);
        }
        return true;
    }

    private Optional<byte[]> readSnapshot(SlotState slot) throws IOException {
        try {
            return Optional.of(Files.readAllBytes(slot.snapshotFile(pgdata)));
        } catch (NoSuchFileException e) {
            return Optional.empty();
        }
    }

    /** The hold exists even without a slot, so that it never has to move back for a new one. */
    private void moveHold(SlotSession session, List<Live> live, Lsn end) throws IOException, SQLException {
        Lsn from = Stream.concat(session.stored().stream(), live.stream().map(Live::state))
                .map(SlotState::restart)
                .reduce(end, Lsn::min)
                .segmentStart(segmentSize);
        if (hold.isEmpty() || from.equals(held)) {
            return;
        }
        if (hold.get().keepFrom(from)) {
            held = from;
            return;
        }
        for (Live slot : live) {
            if (slot.state().restart().segmentStart(segmentSize).equals(from)) {
                drop(session, slot, "needs WAL that object storage no longer has");
            }
        }
        throw new IOException("object storage cannot keep the WAL of the slots: from=" + from);
    }

    private SlotReport report(List<Live> live, Lsn end) {
        // A slot has no confirmed position until its creation ends.
        List<SlotReport.Slot> slots = live.stream()
                .filter(slot -> !slot.state().confirmed().equals(Lsn.ZERO))
                .map(slot -> describe(slot, end))
                .toList();
        SlotReport report = new SlotReport(slots, dropped);
        dropped.clear();
        return report;
    }

    private SlotReport.Slot describe(Live slot, Lsn end) {
        SlotState state = slot.state();
        long retained = Math.max(0, end.minus(state.restart()));
        return new SlotReport.Slot(
                state.name(),
                state.plugin(),
                slot.active(),
                state.restart(),
                state.confirmed(),
                end.minus(Lsn.min(end, state.confirmed())),
                retained,
                usage(retained, slot.age()));
    }

    private SlotReport.Usage usage(long retained, long age) {
        SlotReport.Usage fixed = limits.usage(retained, age);
        return disk.map(share -> SlotLimits.onDisk(retained, share))
                .filter(onDisk -> onDisk.ratio() > fixed.ratio())
                .orElse(fixed);
    }
}
