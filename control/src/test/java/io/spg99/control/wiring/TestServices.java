package io.spg99.control.wiring;

import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.testrules.WaitLimits.HANG;

import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.spg99.catalog.Catalog;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.cluster.ClusterNodes;
import io.spg99.control.cluster.FakeAdmission;
import io.spg99.control.cluster.FakeNodes;
import io.spg99.control.cluster.Health;
import io.spg99.lifecycle.metrics.Meter;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** A catalog on a fresh database of a real PostgreSQL, and databases that only pretend. */
public final class TestServices {

    public static final ClusterNodes.ClusterNode NODE = new ClusterNodes.ClusterNode(
            "db1",
            "db1.internal:17355",
            List.of("compute", "control"),
            "1.2.3",
            "up",
            Instant.EPOCH,
            false,
            null,
            null,
            null,
            null,
            null);

    private static final SecureRandom RANDOM = new SecureRandom();

    private TestServices() {}

    /** @param key the one API key */
    public static ControlApi with(String key, Health health) {
        return with(key, health, Clock.systemUTC());
    }

    /** @param clock the catalog's, by which keys and sessions expire */
    public static ControlApi with(String key, Health health, Clock clock) {
        try {
            Catalog catalog = Catalog.open(
                    catalogSettings(
                            CatalogPostgres.freshDatabase(),
                            "postgres",
                            "",
                            3,
                            HANG,
                            100,
                            Duration.ZERO,
                            10,
                            Duration.ZERO),
                    new MasterKey(RANDOM.generateSeed(MasterKey.BYTES), RANDOM),
                    RANDOM,
                    clock);
            catalog.apiKeys().ensure("bootstrap", key).toCompletableFuture().join();
            FakeDatabaseActors databases = new FakeDatabaseActors();
            return new ControlApi(
                    catalog,
                    databases,
                    new Secrets(RANDOM),
                    health,
                    new PrometheusMeterRegistry(PrometheusConfig.DEFAULT),
                    () -> "localhost:6432",
                    "-----BEGIN CERTIFICATE-----\n",
                    new FakeAdmission(),
                    new FakeNodes(),
                    Meter.NONE,
                    Optional.empty(),
                    databases,
                    Optional.empty(),
                    Optional.empty(),
                    0);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }
}
