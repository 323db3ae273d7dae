package io.spg99.catalog.sql;

import java.sql.SQLException;
import java.time.Duration;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Checks that the catalog's PostgreSQL works. */
public final class CatalogPing {

    private final CatalogSql sql;

    public CatalogPing(CatalogSql sql) {
        this.sql = sql;
    }

    /** Fails unless the catalog answers and its commits end. It is for health checks, and writes no WAL. */
    public CompletionStage<Done> run() {
        return run(Duration.ofSeconds(10));
    }

    /** Older commits do not count, because one backend that hangs for ever does not stop the others. */
    CompletionStage<Done> run(Duration commitLimit) {
        return sql.change(connection -> {
            long hanging = Queries.one(connection, """
                    SELECT count(*) FROM pg_stat_activity
                    WHERE datname = current_database() AND state = 'active' AND query = 'COMMIT'
                      AND query_start BETWEEN now() - interval '2 minutes' AND now() - ? * interval '1 millisecond'
                    """, Queries.NUMBER, commitLimit.toMillis());
            if (hanging > 0) {
                throw new SQLException("its commits do not end");
            }
        });
    }
}
