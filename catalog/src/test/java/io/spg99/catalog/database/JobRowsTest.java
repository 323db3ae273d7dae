package io.spg99.catalog.database;

import static io.spg99.catalog.CatalogFixtures.addDatabase;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.catalog.Catalog;
import io.spg99.catalog.CatalogTestBase;
import io.spg99.catalog.secret.MasterKey;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.compute.job.JobObstacle;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.testrules.Slow;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The catalog knows when each database's next scheduled job is due. */
@Slow.Control
class JobRowsTest extends CatalogTestBase {

    @Test
    void givenTimesOfJobs_whenReportsArriveInAnyOrder_thenTheTimeIsNeverLateAndOnlyDueDatabasesAreListed() {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec plain = spec(tenant, "plain");
        DatabaseSpec off = spec(tenant, "off").with(JobSetting.turnedOff(plain.tunables()));
        DatabaseSpec app = spec(tenant, "app");
        List.of(plain, off, app).forEach(spec -> get(addDatabase(catalog.databases(), spec)));
        String id = app.databaseId();
        Instant past = Instant.parse("2020-01-01T00:00:00Z");
        Instant future = Instant.parse("2120-01-01T00:00:00Z");
        Supplier<List<String>> due = () -> get(catalog.jobs().due(new JobRows.Due("", Instant.EPOCH), 10)).stream()
                .map(JobRows.Due::databaseId)
                .toList();

        get(catalog.forDatabases().jobsInDoubt(plain.databaseId(), 2));
        get(catalog.forDatabases().nextJob(off.databaseId(), 2, 1, Optional.of(past)));
        get(catalog.forDatabases().nextJob(id, 2, 2, Optional.of(past)));
        get(catalog.forDatabases().nextJob(id, 2, 1, Optional.of(future)));
        assertEquals(List.of(id), due.get());

        get(catalog.forDatabases().nextJob(id, 3, 1, Optional.of(future)));
        get(catalog.forDatabases().jobsInDoubt(id, 2));
        assertEquals(Map.of(id, future), get(catalog.jobs().of(List.of(id, plain.databaseId()))));
        assertEquals(List.of(), due.get());

        get(catalog.forDatabases().nextJob(id, 3, 2, Optional.empty()));
        assertFalse(get(catalog.forDatabases().hasJobs(List.of(id))));
        get(catalog.forDatabases().jobsInDoubt(id, 3));
        get(catalog.forDatabases().nextJob(id, 3, 3, Optional.of(future)));
        assertEquals(List.of(id), due.get());

        get(catalog.forDatabases().nextJob(id, 4, 1, Optional.of(past)));
        get(catalog.forDatabases().jobsUnreadable(id, 4, 2));
        assertEquals(List.of(), due.get(), "a database whose jobs have long been unreadable gets a pause");
        assertEquals(Map.of(id, past), get(catalog.jobs().of(List.of(id))));
        get(catalog.forDatabases().jobObstacle(id, Optional.of(JobObstacle.LOCK)));
        get(catalog.forDatabases().jobObstacle(off.databaseId(), Optional.of(JobObstacle.RIGHTS)));
        assertEquals(Optional.of(JobObstacle.LOCK), get(catalog.jobs().obstacle(id)));
        assertEquals(Map.of(JobObstacle.LOCK, 1L), get(catalog.jobs().countBlocked()));
        get(catalog.forDatabases().jobObstacle(id, Optional.empty()));
        assertEquals(Optional.empty(), get(catalog.jobs().obstacle(id)));
        assertEquals(
                List.of(false, true, true),
                Stream.of(plain, off, app)
                        .map(spec -> get(catalog.jobs().mayHaveJobs(spec.databaseId())))
                        .toList());
        get(catalog.jobs().markDue(plain.databaseId()));
        assertTrue(get(catalog.jobs().mayHaveJobs(plain.databaseId())));
    }

    @Test
    void givenAJobTimeThatWasSavedByAClockThatWasAhead_whenItIsCorrected_thenOnlyThatDatabaseIsDue()
            throws SQLException {
        Tenant tenant = get(catalog.tenants().create("demo")).tenant();
        DatabaseSpec right = spec(tenant, "right");
        DatabaseSpec wrong = spec(tenant, "wrong");
        List.of(right, wrong).forEach(spec -> get(addDatabase(catalog.databases(), spec)));
        Clock ahead = Clock.offset(Clock.systemUTC(), Duration.ofDays(30));
        Optional<Instant> next = Optional.of(ahead.instant().plusSeconds(60));
        get(catalog.forDatabases().nextJob(right.databaseId(), 2, 1, next));
        try (Catalog early = Catalog.open(settings(Duration.ZERO), new MasterKey(key, RANDOM), RANDOM, ahead)) {
            get(early.forDatabases().nextJob(wrong.databaseId(), 2, 1, next));
        }

        get(catalog.jobs().markSavedInFuture());

        assertEquals(
                List.of(wrong.databaseId()),
                get(catalog.jobs().due(new JobRows.Due("", Instant.EPOCH), 10)).stream()
                        .map(JobRows.Due::databaseId)
                        .toList());
    }
}
