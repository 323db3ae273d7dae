package io.spg99.server.resource;

import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.server.system.CarryOver;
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
