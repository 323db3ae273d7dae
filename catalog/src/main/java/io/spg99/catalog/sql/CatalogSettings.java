package io.spg99.catalog.sql;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * Where the catalog is and how much of it one node uses.
 *
 * @param jdbcUrl {@code jdbc:postgresql://…}
 * @param inSystemDatabase false for an external server, which recovers from its own WAL files after a crash
 */
public record CatalogSettings(
        String jdbcUrl,
        String user,
        String password,
        int poolSize,
        Duration connectionTimeout,
        int queueSize,
        Duration directoryCacheTtl,
        int directoryCacheSize,
        Duration directoryCacheKnown,
        boolean inSystemDatabase) {

    /** Reads {@code spg99.lifecycle.catalog}. */
    public static CatalogSettings from(Config root, String jdbcUrl, String user, String password) {
        Config config = root.getConfig("spg99.lifecycle.catalog");
        return new CatalogSettings(
                jdbcUrl,
                user,
                password,
                config.getInt("pool-size"),
                config.getDuration("connection-timeout"),
                config.getInt("queue-size"),
                config.getDuration("directory-cache-ttl"),
                config.getInt("directory-cache-size"),
                config.getDuration("directory-cache-known"),
                false);
    }

    /** Returns the same settings for the system database, or for an external server. */
    public CatalogSettings withSystemDatabase(boolean system) {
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
                system);
    }

    @Override
    public String toString() {
        return "CatalogSettings[jdbcUrl=" + jdbcUrl + ", user=" + user + "]";
    }
}
