package io.spg99.control.group;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static io.spg99.catalog.CatalogFixtures.catalogSettings;
import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.postgres.CatalogPostgres;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.sql.CatalogConflict;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Histories;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.testrules.Slow;
import java.lang.reflect.Proxy;
import java.security.SecureRandom;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.ManualTime;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Checks how often the Safekeeper groups use the catalog, and what they report of a failure. */
@Slow.Control
class GroupCatalogTest {

    private static final SafekeeperGroup SECOND = new SafekeeperGroup(2);

    private final ActorTestKit kit = ActorTestKit.create(ManualTime.config());
    private final AtomicInteger reads = new AtomicInteger();
    private final AtomicInteger clockReadings = new AtomicInteger();
    private volatile Set<SafekeeperGroup> reporting = Set.of(SafekeeperGroup.FIRST);
    private volatile Instant now = Instant.EPOCH;
    private String url;
    private Catalog catalog;

    @BeforeEach
    void openCatalog() throws SQLException {
        SecureRandom random = new SecureRandom();
        url = CatalogPostgres.freshDatabase();
        catalog = Catalog.open(
                catalogSettings(url, "postgres", "", 3, HANG, 100, Duration.ZERO, 10, Duration.ZERO),
                new MasterKey(new byte[MasterKey.BYTES], random),
                random,
                Clock.systemUTC());
    }

    @AfterEach
    void close() {
        kit.shutdownTestKit();
        catalog.close();
    }

    @Test
    void givenOneGroup_thenTheDrainerReadsOnceAMinute_untilAnotherGroupReports() {
        startDrainer();
        tickUntil(clockReadings, 6);
        assertEquals(1, reads.get());

        now = Instant.EPOCH.plusSeconds(60);
        tickUntil(clockReadings, clockReadings.get() + 6);
        assertEquals(2, reads.get());

        reporting = Set.of(SafekeeperGroup.FIRST, SECOND);
        tickUntil(reads, 4);
    }

    @Test
    void givenASecondGroupThatIsSilent_thenTheDrainerKeepsReading() {
        catalog.groups().use(SECOND).toCompletableFuture().join();
        startDrainer();
        tickUntil(reads, 3);
    }

    @Test
    void onlyTheFirstUseOfAGroupWrites() throws SQLException {
        catalog.groups().use(SECOND).toCompletableFuture().join();
        assertTrue(catalog.groups().all().toCompletableFuture().join().containsKey(SECOND));

        try (Connection connection = DriverManager.getConnection(url, "postgres", "");
                Statement statement = connection.createStatement()) {
            // From here on, each INSERT into this table fails.
            statement.execute("ALTER TABLE catalog.safekeeper_group ADD CHECK (false) NOT VALID");
        }
        catalog.groups().use(SECOND).toCompletableFuture().join();
    }

    @Test
    void aMoveThatFailsAfterItsAnswerIsReportedAsAFailure() {
        Tenant tenant =
                catalog.tenants().create("demo").toCompletableFuture().join().tenant();
        DatabaseSpec app = databaseSpec(
                "a".repeat(32),
                "app",
                tenant.id(),
                tenant.name(),
                tenant.pgUser(),
                Profile.L1,
                "b".repeat(32),
                new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION));
        addDatabase(catalog.databases(), app).toCompletableFuture().join();
        DatabaseView view = DatabaseView.of(app, "stopped", Instant.now());
        LongOperation move = LongOperation.of("m1", LongOperation.Kind.MOVE, app, Optional.of("2"), Instant.now());

        CompletableFuture<DatabaseReply> outcome = new MoveOutcomes(catalog.databases(), catalog.operations())
                .await(new DatabaseReply.Accepted(view, 4, Optional.of(move)))
                .toCompletableFuture();
        Awaitility.await("the record")
                .until(() -> catalog.operations()
                        .find("m1")
                        .toCompletableFuture()
                        .join()
                        .isPresent());
        assertFalse(outcome.isDone());
        catalog.databases()
                .project(new DatabaseReply.Accepted(
                        view,
                        5,
                        Optional.of(move.ended(LongOperation.State.FAILED, Optional.of("no bucket"), Instant.now()))));

        assertEquals(
                new DatabaseReply.Conflict("no bucket"),
                outcome.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join());
    }

    @Test
    void theErrorOfAMoveNamesItsCause() {
        assertEquals("no room", GroupDrainer.why(new CompletionException(new CatalogConflict("no room"))));
        assertEquals(
                "the move failed: java.sql.SQLException: bad row",
                GroupDrainer.why(new CompletionException(new SQLException("bad row"))));
    }

    private void startDrainer() {
        GroupWatch watch = new GroupWatch() {
            @Override
            public Set<SafekeeperGroup> reporting() {
                return reporting;
            }

            @Override
            public void expect(Set<SafekeeperGroup> groups) {
                reads.incrementAndGet();
            }
        };
        Histories unused = (Histories) Proxy.newProxyInstance(
                Histories.class.getClassLoader(),
                new Class<?>[] {Histories.class},
                (proxy, method, arguments) -> fail("no database should move"));
        kit.spawn(GroupDrainer.create(
                catalog.groups(), catalog.databases(), catalog.imports(), catalog.operations(), unused, watch, () -> {
                    clockReadings.incrementAndGet();
                    return now;
                }));
    }

    private void tickUntil(AtomicInteger counter, int wanted) {
        Awaitility.await("the drainer's ticks").until(() -> {
            ManualTime.get(kit.system()).timePasses(Duration.ofSeconds(3));
            return counter.get() >= wanted;
        });
    }
}
