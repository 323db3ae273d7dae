package io.spg99.pageserver.seal;

import io.spg99.pageserver.commit.CommitReader;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The port through which the {@link HistoryService} does its work, on its own threads. All methods block, and an
 * interrupt ends them soon.
 */
public interface HistoryWork {

    /** See {@code WalUploader.archive}. */
    void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources) throws IOException;

    /** Also describes the WAL after {@code from}, with which a generation has ended. Empty means unknown. */
    default Optional<WalContents> archiveAndExamine(
            TimelineBase base, WalHistory history, Lsn from, Lsn end, List<WalSource> sources) throws IOException {
        archive(base, history, end, sources);
        return Optional.empty();
    }

    /** See {@link Sealer#seal}. */
    Sealed seal(SealRequest request) throws IOException;

    /** See {@link HistoryCollector#collect}. */
    Retained collect(TimelineBase base, Instant keepFrom) throws IOException;

    /** See {@link CommitReader#read}. */
    Commits commits(TimelineBase base, Instant since, Optional<Lsn> before, int limit) throws IOException;

    /** See {@link CommitReader#earliest}. Empty means that it is not known. */
    default Optional<Lsn> earliest(TimelineBase base, Instant since) throws IOException {
        return Optional.empty();
    }

    /** See {@link CommitReader#cuts}. */
    default List<Lsn> cuts(TimelineBase base, Instant time) throws IOException {
        return List.of();
    }

    /** Returns the PostgreSQL builds with which seals can run, with their extensions. Empty means unknown. */
    default Optional<Map<String, Set<String>>> builds() throws IOException {
        return Optional.empty();
    }

    /** See {@link HistoryCollector#sweep}. */
    void sweep() throws IOException;

    /** Verifies or repairs the objects of a database. */
    default IntegrityReport inspect(Inspection inspection) throws IOException {
        throw new IOException("this Pageserver cannot verify databases");
    }
}
