package io.spg99.compute.slot;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * Brings what the stored slots need from earlier generations: their WAL, snapshots and rewrite mappings. This happens
 * only when a consumer asks, so that a forgotten slot costs a wake nothing.
 *
 * @param history the lineage up to {@code recoveryEnd}, where this generation begins
 */
public record OlderWal(
        WriterAddress writer,
        Path pgdata,
        OsUser user,
        int segmentSize,
        WalHistory history,
        Lsn recoveryEnd,
        Source source) {

    /** Writes whole segments into a directory, under their names in the lineage. */
    @FunctionalInterface
    public interface Source {
        void fetch(Lsn from, Lsn to, Path directory) throws IOException;
    }

    /** Lets the waiting consumers continue. Blocks, and can be repeated after a failure. */
    public void provide() throws IOException, SQLException {
        Path incoming = pgdata.resolve("spg99_older_wal");
        try (Connection connection = AgentSession.open(writer.socket().orElseThrow(), AgentSession.ANSWER_LIMIT)) {
            SlotSession session = new SlotSession(connection);
            session.lock(SlotRequest.FETCH_WAL);
            connection.setNetworkTimeout(Runnable::run, (int) AgentSession.WORK_LIMIT.toMillis());
            user.createPrivateDirectory(incoming);
            List<SlotState> slots = session.stored();
            Lsn from = slots.stream().map(SlotState::restart).reduce(recoveryEnd, Lsn::min);
            fetchSegments(from.segmentStart(segmentSize), incoming);
            // A checkpoint that began before the slots existed would remove the snapshots and the mappings.
            session.checkpoint();
            for (SlotState slot : slots) {
                Optional<byte[]> snapshot = session.storedSnapshot(slot.restart());
                if (snapshot.isPresent()) {
                    Path file = incoming.resolve("snapshot");
                    user.writePrivate(file, snapshot.get());
                    Files.move(file, slot.snapshotFile(pgdata), StandardCopyOption.ATOMIC_MOVE);
                }
            }
            session.useOlderWal(from, recoveryEnd);
        } finally {
            FileTree.delete(incoming);
        }
    }

    /** The newest segment is moved into place first, so that {@code pg_wal} never has a gap. */
    private void fetchSegments(Lsn from, Path incoming) throws IOException {
        Path pgWal = pgdata.resolve("pg_wal");
        Lsn to = from;
        while (to.isBefore(recoveryEnd.segmentStart(segmentSize)) && !Files.exists(pgWal.resolve(segmentName(to)))) {
            to = to.plus(segmentSize);
        }
        if (to.isAfter(from)) {
            source.fetch(from, to, incoming);
            user.ownTree(incoming);
        }
        for (; to.isAfter(from); to = to.plus(-segmentSize)) {
            String name = segmentName(to.plus(-segmentSize));
            Files.move(incoming.resolve(name), pgWal.resolve(name));
        }
    }

    private String segmentName(Lsn position) {
        long segment = position.segment(segmentSize);
        return WalFiles.segmentName(history.generationOfSegment(segment, segmentSize), segment, segmentSize);
    }
}
