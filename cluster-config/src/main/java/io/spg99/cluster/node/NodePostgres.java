package io.spg99.cluster.node;

import io.spg99.cluster.system.CarryOver;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * What a node needs to run PostgreSQL.
 *
 * @param binaries       completes when the programs are unpacked
 * @param earlierJournal the journal of an earlier version, which had no system database
 */
public record NodePostgres(
        CompletableFuture<PostgresBinaries> binaries, OsUser user, Optional<CarryOver> earlierJournal) {}
