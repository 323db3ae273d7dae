package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.lifecycle.database.DatabaseFixtures.restore;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.time.DeletionTime;
import io.spg99.compute.generation.GenerationCommand;
import io.spg99.compute.generation.GenerationEvent;
import io.spg99.compute.sql.LoginScope;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Lifecycle;
import io.spg99.lifecycle.database.LifecycleTest;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.message.DatabaseTimer;
import io.spg99.lifecycle.database.timeline.HistoryPlan;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.JobSetting;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.TemporaryName;
import io.spg99.storage.pageserver.PageserverCommand;
import io.spg99.testrules.Slow;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Deletions that keep the data, their undoing, and the setting {@code protected}. */
@Slow.Control
class DeletionsTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);
    private static final Duration PERIOD = Duration.ofDays(7);

    private volatile List<DeletionTime.Gap> gaps = List.of();

    @AutoClose
    private final World world = new World(
            KIT,
            DatabaseFixtures.noHistory()
                    .with(new DeletionPolicy(PERIOD))
                    .withDeletionTime(now -> new DeletionTime(now, gaps)));

    @BeforeEach
    void create() {
        world.create();
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private void delete(boolean purge) {
        world.database.tell(new Database.Delete(true, purge, false, Optional.empty(), world.replies.getRef()));
    }

    private DatabaseView change(Tunables settings) {
        world.database.tell(new Database.Change(settings, Optional.empty(), world.replies.getRef()));
        return world.accepted();
    }

    private Tunables expiringIn(Duration time) {
        return Samples.TUNABLES.with(new Retention(
                Duration.ofDays(1), Optional.of(world.clock.instant().plus(time))));
    }

    private DatabaseView awaitHidden() {
        return await().until(
                        () -> world.catalog.views.stream()
                                .filter(view -> view.history().deletedAt().isPresent())
                                .findFirst(),
                        Optional::isPresent)
                .orElseThrow();
    }

    private void undelete(DatabaseView hidden) {
        world.database.tell(new Database.Undelete(
                "shop", "acme", hidden.history().deletedAt().orElseThrow(), world.replies.getRef()));
    }

    @Test
    void givenASubscription_whenTheDatabaseIsDeletedWithoutForce_thenItStays() {
        world.wake(2);
        world.report(new GenerationEvent.Logins(2, List.of(), LoginScope.ALL, 1, false, List.of("orders")));
        world.generation.expectMessageClass(GenerationCommand.LoginsSaved.class);

        for (boolean purge : List.of(false, true)) {
            world.database.tell(new Database.Delete(false, purge, false, Optional.empty(), world.replies.getRef()));
            assertTrue(refusal().contains("subscription orders"));
        }

        delete(false);
        assertEquals("deleting", world.accepted().state());
    }

    @Test
    void givenAHiddenDatabase_whenItIsUndeletedUnderItsOwnName_thenItsJobsStayOn() {
        delete(false);
        world.accepted();
        DatabaseView hidden = awaitHidden();

        world.database.tell(new Database.Undelete(
                hidden.name(), hidden.tenant(), hidden.history().deletedAt().orElseThrow(), world.replies.getRef()));

        assertTrue(JobSetting.isOn(world.accepted().more()));
    }

    @Test
    void givenAnUndeletedDatabase_whenItsDeletionIsRepeated_thenItStays() {
        Optional<Instant> sentAt = Optional.of(world.clock.instant());
        delete(false);
        world.accepted();
        world.clockAdvances(Duration.ofSeconds(1));
        undelete(awaitHidden());
        world.accepted();

        world.database.tell(new Database.Delete(true, false, false, sentAt, world.replies.getRef()));

        assertEquals("the database was undeleted while this request was open", refusal());
    }

    private String refusal() {
        return world.replies.expectMessageClass(DatabaseReply.Conflict.class).message();
    }

    private List<String> feed() {
        return world.catalog.changes.stream()
                .map(change -> change.from() + ">" + change.to())
                .toList();
    }

    /** The scheduler's time stands still, because a jump would also end the journal's wait for a write. */
    private void letPass(Duration time) {
        world.clockAdvances(time);
        world.deliver(new InternalMessage.Elapsed(DatabaseTimer.EXPIRY));
    }

    @Test
    void givenAWriter_whenDeleted_thenItIsKilledBeforeTheDatabaseIsHiddenAndNothingWakesIt() {
        world.wake(2);
        delete(false);

        DatabaseView answer = world.accepted();
        assertEquals("deleting", answer.state());
        assertEquals(Optional.empty(), answer.history().deletedAt());
        assertEquals(
                PERIOD.toHours(),
                Duration.between(
                                world.clock.instant().minusSeconds(1),
                                answer.history().purgeAt().orElseThrow())
                        .toHours());
        world.generation.expectMessage(GenerationCommand.Kill.INSTANCE);
        world.ended(2, "killed");
        awaitHidden();
        await().until(() -> feed().contains("deleting>deleted"));
        assertEquals(List.of("ready>deleting", "deleting>deleted"), feed().subList(feed().size() - 2, feed().size()));

        world.deliver(InternalMessage.Wake.INSTANCE);
        world.database.tell(new Database.Start(true, world.replies.getRef()));
        assertEquals("the database is being deleted", refusal());
        assertEquals(1, world.started.size());
        assertEquals(0, world.store.deleted.get());
    }

    @Test
    void
            givenAHiddenDatabase_whenItsActorRestartsAndItIsUndeleted_thenItHasItsNewNamesAndALateRequestUndoesNoLaterDeletion() {
        delete(false);
        world.accepted();
        DatabaseView first = awaitHidden();
        world.restart();

        undelete(first);
        DatabaseView back = world.accepted();
        assertEquals(List.of("stopped", "shop", "acme"), List.of(back.state(), back.name(), back.tenant()));
        assertEquals(Optional.empty(), back.history().purgeAt());
        assertFalse(JobSetting.isOn(back.more()), "a replacement may run the same jobs");

        letPass(Duration.ofSeconds(1));
        delete(false);
        world.accepted();
        undelete(first);
        assertEquals("the database was deleted again", refusal());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givenADeletedDatabase_whenItsWalHasEnded_thenOnlyMuchWalGetsASnapshot(boolean much) {
        world.wake(2);
        delete(false);
        world.accepted();
        world.ended(2, "killed");
        awaitHidden();

        world.say(advanced(
                2,
                WalHistory.of(1, new Lsn(0)).append(2, new Lsn(100)),
                new Lsn(much ? 1L << 30 : 5000),
                List.of(),
                true));

        assertEquals(
                much ? PageserverCommand.Advance.class : PageserverCommand.Forget.class,
                world.pageserver.receiveMessage().getClass());
    }

    @Test
    void givenAHiddenDatabase_whenItsPeriodIsOver_thenItIsPurgedWithoutAFurtherEventInTheFeed() {
        delete(false);
        world.accepted();
        DatabaseView hidden = awaitHidden();
        await().until(() -> feed().contains("deleting>deleted"));
        assertEquals(hidden.history().purgeAt(), hidden.history().historyDueAt());

        letPass(PERIOD);

        world.expectWritten(DatabaseEvent.DeletionStarted.class);
        undelete(hidden);
        assertTrue(refusal().contains("purged"));
        assertEquals(List.of("stopped>deleting", "deleting>deleted"), feed().subList(2, feed().size()));
    }

    private void skip(Duration gap) {
        Instant now = world.clock.instant();
        gaps = List.of(new DeletionTime.Gap(now, now.plus(gap)));
        letPass(gap);
    }

    @Test
    void givenAGapInTime_thenAHiddenDatabaseIsPurgedOnlyWhenItsPeriodHasReallyPassed() {
        delete(false);
        world.accepted();
        awaitHidden();

        skip(Duration.ofDays(30));
        letPass(PERIOD.minusSeconds(1));
        assertFalse(world.written().stream().anyMatch(DatabaseEvent.DeletionStarted.class::isInstance));

        letPass(Duration.ofSeconds(1));
        world.expectWritten(DatabaseEvent.DeletionStarted.class);
    }

    @Test
    void givenAGapInTime_thenADatabaseDoesNotExpire_butCanBePurgedOnRequest() {
        change(expiringIn(Duration.ofDays(1)));

        skip(Duration.ofDays(30));
        world.expectWritten(DatabaseEvent.TunablesChanged.class);

        delete(true);
        world.accepted();
        world.expectWritten(DatabaseEvent.DeletionStarted.class);
    }

    @Test
    void givenAnExpiry_whenItPasses_thenTheDatabaseIsKeptForAnHourAndComesBackWithoutIt() {
        change(expiringIn(Duration.ofMinutes(1)));
        letPass(Duration.ofMinutes(1));

        DatabaseView hidden = awaitHidden();
        assertEquals(
                hidden.history().deletedAt().map(at -> at.plus(Duration.ofHours(1))),
                hidden.history().purgeAt());
        undelete(hidden);
        assertEquals(Optional.empty(), world.accepted().history().expiresAt());
        assertEquals(List.of(hidden.generation()), world.discarded);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void givenAnExpiryAndSqlManaged_whenDeleted_thenOnlyADropBySqlShortensThePeriod(boolean dropped) {
        change(StoredSettings.with(expiringIn(Duration.ofDays(900)), DatabaseSetting.SQL_MANAGED, "true"));
        world.database.tell(new Database.Delete(true, false, dropped, Optional.empty(), world.replies.getRef()));

        DatabaseView hidden = awaitHidden();
        assertEquals(
                hidden.history().deletedAt().map(at -> at.plus(dropped ? Duration.ofHours(1) : PERIOD)),
                hidden.history().purgeAt());
    }

    @ParameterizedTest
    @CsvSource({
        "app_export_0123abcd, 0, true, true",
        "db1_migration_0123abcd, 0, true, true",
        "app_export_0123abcd, 60, true, false",
        "app_export_0123abcd, 0, false, false",
        "orders_table_0123abcd, 0, true, false",
        "app_export_20270109, 0, true, false",
        "preview, 0, true, false"
    })
    void givenABranch_thenOnlyATemporaryCopyIsNotKept_alsoIfAnEarlierReleaseHasHiddenIt(
            String name, int historyMinutes, boolean expires, boolean temporary) {
        Retention retention = new Retention(
                Duration.ofMinutes(historyMinutes), Optional.of(Samples.AT).filter(_ -> expires));
        DatabaseSpec spec = Samples.spec("db2")
                .withName(name)
                .withFrom(new Copy(Samples.SOURCE, false))
                .with(Samples.TUNABLES.with(retention));
        Existing stopped = (Existing) StoredDatabase.stateAfter(List.of(
                new DatabaseEvent.DatabaseCreated(spec, Samples.AT),
                DatabaseEvent.BaseMade.of(Samples.SOURCE.base().toBase(), Samples.AT),
                new DatabaseEvent.TimelineCreated(Samples.AT)));
        Existing hidden = (Existing) DatabaseState.transition(
                stopped, new DatabaseEvent.DatabaseHidden(Samples.AT.plus(PERIOD), Samples.AT));

        Duration kept = temporary ? Duration.ZERO : PERIOD;
        assertEquals(kept, new DeletionPolicy(PERIOD).periodOf(stopped));
        assertEquals(
                Optional.of(Samples.AT.plus(kept)),
                new HistoryPlan(hidden, Measures.NONE).deletionDueAt(DeletionTime.BY_DATE));
    }

    @Test
    void givenARandomNumberThatLooksLikeADate_thenItsBranchIsTemporaryAllTheSame() {
        assertTrue(TemporaryName.matches(TemporaryName.of("app", "export", 0x20270109), "app"));
    }

    @Test
    void givenTheOperatorsPeriod_thenMonthsAreReadAndWhatCouldBeMisreadIsRefused() {
        Function<String, Duration> read = text ->
                DeletionPolicy.configuredPeriod(ConfigFactory.parseString(DeletionPolicy.SETTING + " = " + text));
        assertEquals(
                List.of(Duration.ofDays(30), Duration.ofDays(7), Duration.ZERO, Duration.ofMillis(500)),
                Stream.of("1 month", "7 days", "0", "500ms").map(read).toList());
        assertThrows(IllegalArgumentException.class, () -> read.apply("1M"));
        assertThrows(IllegalArgumentException.class, () -> read.apply("30"));
    }

    @Test
    void givenAProtectedDatabase_thenNoDeletionPurgeExpiryOrResetTouchesIt() {
        DatabaseView guarded =
                change(StoredSettings.with(expiringIn(Duration.ofMinutes(1)), DatabaseSetting.PROTECTED, "true"));
        assertEquals(Optional.empty(), guarded.history().historyDueAt());
        letPass(Duration.ofHours(1));

        for (boolean purge : List.of(false, true)) {
            delete(purge);
            assertTrue(refusal().contains("is protected"));
        }
        LocatedMoment other = new LocatedMoment(
                "other", "other", Samples.SOURCE.base(), Samples.SOURCE.limit(), Optional.empty(), Optional.empty());
        world.database.tell(restore(new Copy(other, false), world.replies.getRef()));
        assertTrue(refusal().contains("cannot be reset"));
        world.expectWritten(DatabaseEvent.TunablesChanged.class);
    }

    @Test
    void givenADeletionThatOutlastsTheRetention_thenTheHistoryStaysForOneMoreRetentionPeriod() {
        Duration day = Duration.ofDays(1);
        Instant deleted = Samples.AT.plus(day.multipliedBy(2));
        Instant undone = deleted.plus(day.multipliedBy(3));
        Existing hidden = (Existing) DatabaseState.transition(
                LifecycleTest.in(Lifecycle.STOPPED), new DatabaseEvent.DatabaseHidden(deleted.plus(PERIOD), deleted));
        Existing back =
                (Existing) DatabaseState.transition(hidden, new DatabaseEvent.DatabaseUndeleted("app", "demo", undone));

        assertEquals(Optional.empty(), new HistoryPlan(hidden, Measures.NONE).trimDueAt());
        assertEquals(Optional.of(undone.plus(day)), new HistoryPlan(back, Measures.NONE).trimDueAt());
        assertEquals(
                Optional.of(undone.plus(PERIOD).plus(day)),
                new HistoryPlan(back, Measures.NONE)
                        .trimDueAt(DeletionTime.of(undone).at(undone.plus(PERIOD))));
        assertEquals(deleted.minus(day), back.historyStart(undone.plusSeconds(60)));
        assertEquals(undone, back.historyStart(undone.plus(day)));
    }
}
