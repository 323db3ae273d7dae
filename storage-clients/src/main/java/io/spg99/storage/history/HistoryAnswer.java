package io.spg99.storage.history;

import io.spg99.storage.StorageMessage;
import io.spg99.storage.integrity.IntegrityReport;

/** The answer to a {@link HistoryCommand}. */
public sealed interface HistoryAnswer extends StorageMessage {

    /** The work goes on. The same request waits for it again. */
    record Working() implements HistoryAnswer {}

    /** A later request may succeed. */
    record Failed(String reason) implements HistoryAnswer {}

    record Archived() implements HistoryAnswer {}

    /** The end of a seal. */
    sealed interface OfSeal extends HistoryAnswer {}

    record SealMade(Sealed sealed) implements OfSeal {}

    /** No later request can succeed. The reason is for the user. */
    record SealRefused(String reason) implements OfSeal {}

    record Inspected(IntegrityReport report) implements HistoryAnswer {}

    record Collected(Retained retained) implements HistoryAnswer {}

    /** @param more older notable commits were left out */
    record Listed(Commits commits, boolean more) implements HistoryAnswer {}
}
