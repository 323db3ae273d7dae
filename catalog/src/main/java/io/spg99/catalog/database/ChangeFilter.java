package io.spg99.catalog.database;

import io.spg99.catalog.sql.Queries;
import io.spg99.catalog.sql.SqlConditions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Optional;

/** Selects the databases that may have changed since a time. Only the row of a sleeping database proves that it has not. */
final class ChangeFilter {

    /** Each of the three alternatives has an index. The last line decides within the second of the time. */
    private static final String CONDITION = """
            (d.state NOT IN ('stopped', 'error')
             OR d.id = ANY (ARRAY(SELECT database_id FROM catalog.unprojected))
             OR coalesce(d.view ->> 'changed_at', 'unknown') COLLATE "C" >= ?
                AND coalesce((d.view ->> 'changed_at')::timestamptz >= ?, true))""";

    private static final DateTimeFormatter SECOND =
            DateTimeFormatter.ofPattern("uuuu-MM-dd'T'HH:mm:ss").withZone(ZoneOffset.UTC);

    private ChangeFilter() {}

    /** Adds nothing without a time, or if the platform was recovered since then, which has changed all databases. */
    static SqlConditions addTo(SqlConditions conditions, Connection connection, Optional<Instant> since)
            throws SQLException {
        if (since.isEmpty() || since.get().isBefore(Instant.EPOCH)) {
            return conditions;
        }
        Instant time = since.get();
        boolean recovered =
                lastRecovery(connection).filter(at -> !at.isBefore(time)).isPresent();
        return recovered ? conditions : conditions.and(CONDITION, SECOND.format(time), time);
    }

    static Optional<Instant> lastRecovery(Connection connection) throws SQLException {
        String select = "SELECT handled_at FROM catalog.handled_recovery ORDER BY handled_at DESC LIMIT 1";
        return Queries.first(connection, select, row -> row.getTimestamp(1).toInstant());
    }
}
