package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import java.util.List;
import java.util.Optional;

/** What an import copies: a server's database or a dump file. */
public interface TransferSource extends AutoCloseable {

    /** Names the source for the user and in the API. It contains no secret. */
    String description();

    /** Changes nothing. An import calls it with assumed facts, and again with those of the new database. */
    List<ImportFinding> check(TargetFacts facts);

    /** Returns the setting {@code locale} that sorts as the source does, if there is one. */
    Optional<String> locale();

    /** Returns the major version of the source's server, if it is known. */
    Optional<Integer> version();

    /** Starts the work that needs no target, and returns at once. */
    default void prepare(Progress progress) {}

    /** Fills the empty database, and returns the row counts that it must then have, if they are known. */
    Optional<RowCounts> copyInto(TransferTarget target, Progress progress);

    /** Takes from the owner the rights that only the import has needed. */
    default void finish(TransferTarget target) {}

    @Override
    void close();
}
