package io.spg99.storage.history;

import io.spg99.base.message.MessageBounds;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.StorageMessage;
import io.spg99.storage.integrity.IntegrityReport;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** The answer to a {@link HistoryServiceCommand}. */
public sealed interface HistoryAnswer extends StorageMessage {

    /** The work goes on. The same request waits for it again. */
    record Working() implements HistoryAnswer {}

    /**
     * A later request may succeed.
     *
     * @param missingBuild the PostgreSQL build that the Pageserver lacks
     */
    record Failed(String reason, Optional<String> missingBuild) implements HistoryAnswer {

        public Failed {
            reason = MessageBounds.text(reason);
        }
    }

    /** @param contents of the WAL that was to be examined; empty if they are not known */
    record Archived(Optional<WalContents> contents) implements HistoryAnswer {}

    /** The final answer to a request for a seal. */
    sealed interface OfSeal extends HistoryAnswer {}

    record SealMade(Sealed sealed) implements OfSeal {}

    /** No later request can succeed. The reason is for the user. */
    record SealRefused(String reason) implements OfSeal {
        public SealRefused {
            reason = MessageBounds.text(reason);
        }
    }

    record Inspected(IntegrityReport report) implements HistoryAnswer {}

    record Collected(Retained retained) implements HistoryAnswer {}

    /**
     * @param more older notable commits were left out
     * @param earliest a cut at a lower LSN lacks a commit from before the time that was asked for
     * @param builds the PostgreSQL builds with which this Pageserver can seal, each with its extensions if they are
     *     known
     * @param cuts the positions that the request's {@code cutsAt} can mean
     */
    record Listed(
            Commits commits,
            boolean more,
            Optional<Lsn> earliest,
            Optional<Map<String, Set<String>>> builds,
            Optional<List<Lsn>> cuts)
            implements HistoryAnswer {}
}
