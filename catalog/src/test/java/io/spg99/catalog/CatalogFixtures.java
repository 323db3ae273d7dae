package io.spg99.catalog;

import io.spg99.catalog.database.DatabaseRows;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogSql;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.Done;

/** Values for tests, with the usual defaults for what a test does not care about. */
public final class CatalogFixtures {

    private CatalogFixtures() {}

    public static CatalogSettings catalogSettings(
            String jdbcUrl,
            String user,
            String password,
            int poolSize,
            Duration connectionTimeout,
            int queueSize,
            Duration directoryCacheTtl,
            int directoryCacheSize,
            Duration directoryCacheKnown) {
        return new CatalogSettings(
                jdbcUrl,
                user,
                password,
                poolSize,
                connectionTimeout,
                queueSize,
                directoryCacheTtl,
                directoryCacheSize,
                directoryCacheKnown,
                false);
    }

    public static CompletionStage<Done> addDatabase(DatabaseRows databaseRows, DatabaseSpec spec) {
        return databaseRows.add(spec, List.of(), Optional.empty());
    }

    public static DatabaseSpec databaseSpec(
            String databaseId,
            String name,
            String tenantId,
            String tenant,
            String roleName,
            Profile size,
            String timelineId,
            Tunables tunables) {
        return new DatabaseSpec(
                databaseId,
                name,
                tenantId,
                tenant,
                roleName,
                size,
                timelineId,
                tunables,
                Optional.empty(),
                Optional.empty());
    }

    public static CatalogSql sqlOf(Catalog catalog) {
        return catalog.sql();
    }
}
