package io.spg99.catalog;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.gateway.login.PoolMode;
import io.spg99.gateway.login.ScramVerifier;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.wal.Lsn;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;

/** Gives each test a catalog of its own, on a real PostgreSQL. */
public abstract class CatalogTestBase {

    protected static final SecureRandom RANDOM = new SecureRandom();

    protected final String url = url();
    protected final byte[] key = RANDOM.generateSeed(MasterKey.BYTES);
    protected Catalog catalog = open();

    private static String url() {
        try {
            return CatalogPostgres.freshDatabase();
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    protected final CatalogSettings settings(Duration ttl) {
        return catalogSettings(url, "postgres", "", 3, HANG, 100, ttl, 10, Duration.ofHours(1));
    }

    protected final Catalog open() {
        try {
            return Catalog.open(settings(Duration.ofMinutes(1)), new MasterKey(key, RANDOM), RANDOM, Clock.systemUTC());
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
    }

    @BeforeEach
    protected void schemaIsThere() {
        assertEquals("standard_payg", get(catalog.account().read()).plan());
    }

    @AfterEach
    protected void close() {
        catalog.close();
    }

    protected static <T> T get(CompletionStage<T> stage) {
        return stage.toCompletableFuture().join();
    }

    protected static Throwable failure(CompletionStage<?> stage) {
        CompletionException wrapped = assertThrows(
                CompletionException.class, () -> stage.toCompletableFuture().join());
        return java.util.Objects.requireNonNull(wrapped.getCause());
    }

    protected DatabaseSpec spec(Tenant tenant, String name) {
        Secrets secrets = new Secrets(RANDOM);
        return databaseSpec(
                secrets.id(),
                name,
                tenant.id(),
                tenant.name(),
                tenant.pgUser(),
                Profile.L1,
                secrets.id(),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
    }

    protected static DatabaseView view(DatabaseSpec spec, String state) {
        return DatabaseView.of(spec, state, Instant.parse("2026-11-22T10:00:00Z"));
    }

    protected DatabaseSpec addBranch(Tenant tenant, String name) {
        DatabaseSpec empty = spec(tenant, name);
        StoredBase base = new StoredBase(empty.timelineId(), "image", 1, 1 << 24, Lsn.ZERO, new byte[] {1});
        DatabaseSpec branch = empty.withFrom(
                new Copy(new LocatedMoment("id", "app", base, Lsn.ZERO, Optional.empty(), Optional.empty()), false));
        get(addDatabase(catalog.databases(), branch));
        return branch;
    }

    /** Returns whether a Gateway would accept the password. It checks both verifiers with the salt of the first. */
    protected boolean opens(Tenant tenant, String database, String password) {
        TenantDirectory.Tenant login =
                get(catalog.directory().find(tenant.pgUser(), database)).orElseThrow();
        String proven =
                ScramVerifier.parse(login.verifier()).withPassword(password).toStored();
        return proven.equals(login.verifier())
                || login.databases().values().stream()
                        .anyMatch(any -> any.verifier().equals(Optional.of(proven)));
    }

    protected static String idOfApp(TenantDirectory.Tenant tenant) {
        return java.util.Objects.requireNonNull(tenant.databases().get("app")).id();
    }
}
