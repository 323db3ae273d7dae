package io.spg99.catalog;

import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.postgres.Door;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogSettings;
import io.spg99.catalog.sql.CatalogUnavailable;
import io.spg99.catalog.sql.PatientDataSource;
import io.spg99.catalog.tenant.NewTenant;
import io.spg99.gateway.login.TenantDirectory;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.net.URI;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The catalog's PostgreSQL dies and comes back, while somebody logs in. */
@Slow.Control
class CatalogAwayTest {

    private static final SecureRandom RANDOM = new SecureRandom();
    private static final Duration WAIT = Duration.ofSeconds(3);

    /** Below the 30 s for which the login of an unknown tenant waits: other requests must not wait that long. */
    private static final long SOON_SECONDS = 20;

    private Door door;
    private Catalog catalog;
    private NewTenant tenant;

    @BeforeEach
    void start() throws IOException, SQLException {
        URI url = URI.create(CatalogPostgres.freshDatabase().substring("jdbc:".length()));
        door = new Door(url.getPort());
        CatalogSettings settings = catalogSettings(
                "jdbc:postgresql://127.0.0.1:" + door.port() + url.getPath(),
                "postgres",
                "",
                3,
                WAIT,
                100,
                Duration.ZERO,
                10,
                Duration.ofHours(1));
        catalog = Catalog.open(
                settings, new MasterKey(RANDOM.generateSeed(MasterKey.BYTES), RANDOM), RANDOM, Clock.systemUTC());
        tenant = soon(catalog.tenants().create("demo"));
    }

    @AfterEach
    void stop() throws IOException {
        catalog.close();
        door.close();
    }

    private static <T> T soon(CompletionStage<T> stage) {
        // Own limit: see the constant.
        return stage.toCompletableFuture()
                .orTimeout(SOON_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private CompletionStage<Optional<TenantDirectory.Tenant>> login() {
        return catalog.directory().find(tenant.tenant().pgUser());
    }

    @Test
    void givenATenantWhoWasIn_whenTheCatalogIsAway_thenItsLoginsGoOn() throws IOException {
        Optional<TenantDirectory.Tenant> before = soon(login());
        door.shut();
        assertEquals(before, soon(login()));
        assertEquals(before, soon(login()), "nor does a question that failed make it forgotten");
    }

    @Test
    void givenATenantWhoWasNeverIn_whenTheCatalogIsAway_thenItsLoginWaitsForItsReturn() throws Exception {
        door.shut();
        CompletableFuture<Optional<TenantDirectory.Tenant>> login = login().toCompletableFuture();
        assertThrows(TimeoutException.class, () -> login.get(WAIT.toMillis() + 500, TimeUnit.MILLISECONDS));
        Awaitility.await("the pool keeps one attempt to connect open").until(CatalogAwayTest::attemptIsOpen);
        door.open();
        assertEquals(
                tenant.tenant().pgUser(),
                login.get(HANG_SECONDS, TimeUnit.SECONDS).orElseThrow().pgUser());
    }

    private static boolean attemptIsOpen() {
        return Thread.getAllStackTraces().values().stream()
                .flatMap(Stream::of)
                .anyMatch(frame -> frame.getClassName().equals(PatientDataSource.class.getName()));
    }

    /** A pool that saw the attempt fail would pause for longer and longer before its next one. */
    @Test
    void givenAnAttemptToConnect_whenTheServerIsAway_thenTheSameAttemptSucceedsAtItsReturn() throws Exception {
        PatientDataSource source = new PatientDataSource();
        source.setUrl("jdbc:postgresql://127.0.0.1:" + door.port() + "/postgres");
        door.shut();
        FutureTask<Connection> attempt = new FutureTask<>(() -> source.getConnection("postgres", ""));
        Thread.ofVirtual().start(attempt);
        assertThrows(TimeoutException.class, () -> attempt.get(300, TimeUnit.MILLISECONDS));
        door.open();
        attempt.get(HANG_SECONDS, TimeUnit.SECONDS).close();
    }

    @Test
    void givenARotation_whenTheCatalogIsAwayRightAfter_thenTheOldPasswordIsNotTakenAgain() throws Exception {
        String old = soon(login()).orElseThrow().verifier();
        soon(catalog.tenants().rotate(tenant.tenant().id()));
        door.shut();
        CompletableFuture<Optional<TenantDirectory.Tenant>> login = login().toCompletableFuture();
        assertThrows(TimeoutException.class, () -> login.get(1, TimeUnit.SECONDS));
        door.open();
        assertNotEquals(
                old, login.get(HANG_SECONDS, TimeUnit.SECONDS).orElseThrow().verifier());
    }

    @Test
    void givenAPoolOfConnections_whenTheServerHasRestarted_thenNoRequestFails() throws IOException {
        soon(catalog.account().read());
        door.shut();
        door.open();
        for (int request = 0; request < 5; request++) {
            assertEquals("standard_payg", soon(catalog.account().read()).plan());
        }
    }

    @Test
    void givenAnApiRequest_whenTheCatalogIsAwayForTooLong_thenItFailsAndSaysSo() throws Exception {
        door.shut();
        // Own limit: see the constant.
        ExecutionException failure = assertThrows(
                ExecutionException.class,
                () -> catalog.account().read().toCompletableFuture().get(SOON_SECONDS, TimeUnit.SECONDS));
        assertInstanceOf(CatalogUnavailable.class, failure.getCause());
    }
}
