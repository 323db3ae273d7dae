package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import java.util.Optional;

/** The calls of the HTTP API that an import makes, all about the one database that the user has named. */
public interface ImportPlatform {

    /**
     * @param status of its unfinished import: running, following, failed or interrupted; empty if it is complete
     * @param updatedAt changes with each report of that import
     */
    record Database(String id, Optional<String> status, String updatedAt, boolean deleting) {}

    /** Returns {@code TENANT/DB}. */
    String name();

    Optional<Database> find();

    /**
     * Creates the database with the mark of an unfinished import, and returns its ID. It is on the major version that
     * {@link #versionFor} returns, and has this setting {@code locale} unless the user has chosen one.
     */
    String create(String source, Optional<String> locale, Optional<Integer> sourceVersion);

    /**
     * Returns the major version of the new database.
     *
     * @throws TransferFailure if the user has chosen one that the platform lacks
     */
    int versionFor(Optional<Integer> sourceVersion);

    /** Deletes the database, and waits until it is gone. */
    void delete();

    /** Returns the WAL position of the database's newest snapshot, or 0 if it is not known at the moment. */
    long snapshotPosition();

    /** Returns the owner's login at the Gateway. */
    Endpoint endpoint();

    /**
     * Turns on the database's scheduled jobs, which are off during an import. It reports a failure, and throws none.
     */
    void turnOnJobs(Progress progress);

    /**
     * Fails if the database of this name now has another ID.
     *
     * @param status running, following, failed, or complete, which removes the mark
     */
    void report(String databaseId, String status, Optional<String> error);
}
