package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.advanced;
import static io.spg99.settings.DatabaseSetting.HISTORY_RETENTION;
import static io.spg99.settings.DatabaseSetting.POINT_SCHEDULE;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.time.ClusterClock;
import io.spg99.base.time.DeletionTime;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.database.timeline.PointPlan;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.RestorePointView;
import io.spg99.postgres.wal.Lsn;
import io.spg99.settings.PointSchedule;
import io.spg99.settings.PointSchedule.Periods;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.quorum.QuorumCommand;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The rules by which a Database actor makes and deletes scheduled restore points. */
class ScheduledPointsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(ScheduledDatabase.CONFIG);

    private static final Instant MONDAY = Instant.parse("2026-11-23T00:00:00Z");
    private static final Preparation MASK = new Preparation(Optional.of("DELETE FROM card"), false, Optional.empty());
    private static final LocatedMoment PARENT = new LocatedMoment(
            "parent", "main", Samples.SOURCE.base(), Samples.BASE.end(), Optional.empty(), Optional.empty());

    /** By 21:00, the work of a day is done. Day 0 is the first Monday. */
    private static Instant evening(int day) {
        return MONDAY.plus(Duration.ofDays(day)).plus(Duration.ofHours(21));
    }

    /** Commits "day 0" on the first Sunday, and then once each evening. */
    private static ScheduledDatabase afterDays(String schedule, int days) {
        ScheduledDatabase database = new ScheduledDatabase(KIT, schedule);
        for (int day = 0; day < days; day++) {
            database.commit("day " + day);
            database.passTo(evening(day));
        }
        return database;
    }

    private static List<String> rows(ScheduledDatabase database) {
        return database.points().stream().map(database::rowsOf).toList();
    }

    private static List<String> names(List<RestorePointView> points) {
        return points.stream().map(RestorePointView::name).toList();
    }

    private static HistoryReply create(ScheduledDatabase database, String name) {
        return database.ask(new PointRequest.Create(name, database.present(), Optional.empty()));
    }

    @Test
    void onePointStandsForSeveralPeriods_andHasNoCommitAfterMidnight() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7,weekly=4,monthly=12");
        database.passTo(MONDAY.minusSeconds(60));
        database.use(MONDAY.plusSeconds(60), Map.of(MONDAY.minusSeconds(1), "before", MONDAY.plusSeconds(1), "after"));

        database.passTo(evening(0));

        RestorePointView point = database.points().getFirst();
        assertEquals(List.of("before"), rows(database));
        assertEquals("end-of-2026-11-22", point.name());
        assertEquals(Optional.of(MONDAY), point.at());
        assertEquals(
                List.of(new Periods("day", "2026-11-22", "2026-11-22"), new Periods("week", "2026-W47", "2026-W47")),
                point.standsFor());
        assertTrue(point.scheduled() && !point.late());
        assertTrue(database.bucket.seals().getFirst().scheduled());
        assertEquals(List.of(), database.world.started);
    }

    @Test
    void aDatabaseWithoutAScheduleGetsNoPointAndNoTime() {
        ScheduledDatabase database = afterDays("none", 3);

        assertEquals(List.of(), database.points());
        assertEquals(Optional.empty(), database.view().nextPointAt());
    }

    @Test
    void anUnchangedDatabaseKeepsItsLastPoint_andCausesNoWork() {
        ScheduledDatabase database = afterDays("daily=7,weekly=4,monthly=12", 1);
        database.passTo(evening(1));
        int runs = database.runs();
        int requests = database.bucket.requests();

        database.passTo(evening(400));

        assertEquals(Optional.empty(), database.view().historyDueAt());
        assertEquals(runs, database.runs());
        assertEquals(requests, database.bucket.requests());
        assertEquals(List.of("day 0"), rows(database));
        assertEquals(
                List.of(
                        new Periods("day", "2027-12-21", "2027-12-27"),
                        new Periods("week", "2027-W48", "2027-W51"),
                        new Periods("month", "2026-12", "2027-11")),
                database.points().getFirst().standsFor());
    }

    @Test
    void aDatabaseThatIsOnlyReadGetsNoNewPoint_alsoAfterItsLastCommitHasLeftTheHistory() {
        ScheduledDatabase database = afterDays("daily=7", 1);
        for (int day = 1; day <= 5; day++) {
            database.read();
            database.passTo(evening(day));
        }

        assertEquals(1, database.bucket.seals().size());
        assertEquals(
                List.of(new Periods("day", "2026-11-22", "2026-11-27")),
                database.points().getFirst().standsFor());
        assertEquals(Optional.empty(), database.view().nextPointAt());
    }

    @Test
    void aDayWithoutCommitsGetsNoPoint_alsoIfTheNextDayHasCommitsBeforeItsTurn() {
        ScheduledDatabase database = afterDays("daily=7", 1);
        database.read();
        database.passTo(evening(3));

        Instant midnight = MONDAY.plus(Duration.ofDays(4));
        database.use(evening(4), Map.of(midnight.plusSeconds(1), "later"));

        assertEquals(List.of("day 0"), rows(database));
        assertEquals(
                "2026-11-26",
                database.points().getFirst().standsFor().getFirst().last());
    }

    @Test
    void aMonthlyScheduleMakesNoPointOnOtherDays_andAnAddedDailyOneBeginsAtTheNextMidnight() {
        ScheduledDatabase database = afterDays("monthly=3", 12);
        assertEquals(List.of("end-of-2026-11-30"), names(database.points()));
        assertEquals(1, database.bucket.seals().size());

        database.set(POINT_SCHEDULE, "daily=7,monthly=3");
        database.passTo(evening(12));

        assertEquals(List.of("day 8", "day 11"), rows(database));
        assertEquals(
                List.of(new Periods("day", "2026-12-04", "2026-12-04")),
                database.points().getLast().standsFor());
    }

    @Test
    void thePointsOfManyDatabasesAreSpreadOverTheDay() {
        Tunables daily = StoredSettings.with(Samples.TUNABLES, POINT_SCHEDULE, "daily=1");
        Map<Integer, Long> byHour = IntStream.range(0, 2000)
                .mapToObj(number -> DatabaseState.transition(
                        new DatabaseState.Absent(),
                        new DatabaseEvent.DatabaseCreated(Samples.spec("d" + number), MONDAY)))
                .map(state ->
                        (Existing) DatabaseState.transition(state, new DatabaseEvent.TunablesChanged(daily, MONDAY)))
                .map(state -> new PointPlan(state).dueAt().orElseThrow())
                .collect(Collectors.groupingBy(due -> due.atZone(ZoneOffset.UTC).getHour(), Collectors.counting()));

        assertEquals(20, byHour.size());
        assertTrue(byHour.values().stream().allMatch(count -> count < 150), byHour::toString);
    }

    @Test
    void aUsersPointDoesNotWaitForAScheduledOne() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7");
        database.bucket.scheduledSealsWait = true;
        database.passTo(evening(0));

        create(database, "mine");

        assertEquals(List.of("creating", "empty"), rows(database));
    }

    @Test
    void theMissedPointsOfAnOutageAreMadeUpBeforeTheirHistoryIsDeleted() {
        ScheduledDatabase database = afterDays("daily=7", 1);
        Instant start = database.now();
        database.use(
                start.plus(Duration.ofDays(3)),
                Map.of(
                        start.plusSeconds(1),
                        "a",
                        evening(1),
                        "b",
                        evening(2),
                        "c",
                        evening(3).minusSeconds(1),
                        "d"));

        database.jumpTo(evening(5));
        database.reconcile();

        assertEquals(List.of("day 0", "a", "b", "c", "d"), rows(database));
        assertTrue(database.points().stream().noneMatch(RestorePointView::late));
    }

    @Test
    void givenAMomentThatIsRefused_thenThePresentTakesItsPlaceAndSaysSo() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7");
        database.bucket.isAmbiguous = MONDAY::equals;
        database.use(evening(0), Map.of(MONDAY.minusSeconds(1), "before", MONDAY.plusSeconds(1), "after"));
        assertEquals(List.of(), database.points());
        database.world.catalog.awaitOperation(LongOperation.Kind.RESTORE_POINT, LongOperation.State.FAILED);

        database.world.timePasses(Duration.ofSeconds(31));

        assertEquals(List.of("after"), rows(database));
        assertTrue(database.points().getFirst().late());
    }

    @Test
    void whileAttemptsFail_theActorStaysInMemory_soItsPausesGrow() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7");
        database.bucket.sealsFail = true;
        database.use(evening(0), Map.of(MONDAY.minusSeconds(1), "before"));

        for (int minute = 0; minute < 12; minute++) {
            database.world.timePasses(Duration.ofMinutes(1));
            database.world.awaitIdle();
        }

        database.world.shard.expectNoMessage(Duration.ZERO);
    }

    @Test
    void givenNoRetention_thenThePointIsOfThePresentAndSaysSo_unlessTheDatabaseHasSleptSinceMidnight() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7");
        database.set(HISTORY_RETENTION, "0");
        database.use(evening(0), Map.of(MONDAY.minusSeconds(1), "before", MONDAY.plusSeconds(1), "after"));
        database.commit("evening");
        database.passTo(evening(1));

        List<RestorePointView> points = database.points();
        assertEquals(List.of("after", "evening"), rows(database));
        assertEquals(List.of("after-2026-11-22", "end-of-2026-11-23"), names(points));
        assertEquals(Optional.of(evening(0)), points.getFirst().at());
        assertEquals(
                List.of(true, false),
                points.stream().map(RestorePointView::late).toList());
    }

    @Test
    void whileNoPointCanBeMade_noneIsDeleted_andTheNextIsOverdue() {
        ScheduledDatabase database = afterDays("daily=2", 2);
        database.commit("day 2");
        assertFalse(database.view().hasOverduePoint(database.now()));
        database.bucket.sealsFail = true;

        database.passTo(evening(12));

        assertEquals(List.of("day 0", "day 1", "creating"), rows(database));
        assertTrue(database.view().hasOverduePoint(database.now()));

        database.bucket.sealsFail = false;
        database.reconcile();

        assertEquals(List.of("day 2"), rows(database));
        assertFalse(database.view().hasOverduePoint(database.now()));
    }

    @Test
    void aPointThatKeepsFailingHoldsTheHistoryForAWeekOnly() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=30");
        database.bucket.sealsFail = true;
        database.use(evening(0), Map.of(MONDAY.minusSeconds(1), "before", MONDAY.plusSeconds(1), "after"));
        database.passTo(evening(9));

        database.bucket.sealsFail = false;
        database.reconcile();
        database.world.timePasses(Duration.ofSeconds(31));

        assertEquals(List.of("after"), rows(database));
        assertTrue(database.points().getFirst().late());
    }

    @Test
    void afterALongStop_oneFailedAttemptDoesNotGiveUpTheHistory() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=30");
        database.use(MONDAY.plusSeconds(2), Map.of(MONDAY.minusSeconds(1), "before", MONDAY.plusSeconds(1), "after"));
        database.jumpTo(evening(9));
        database.bucket.sealsFail = true;
        database.reconcile();

        database.bucket.sealsFail = false;
        database.world.timePasses(Duration.ofSeconds(31));

        assertEquals(List.of("before", "after"), rows(database));
    }

    @Test
    void byTheClustersTime_aMachineWhoseClockIsAheadDeletesNothing() {
        ScheduledDatabase database = afterDays("daily=3", 3);
        Instant right = database.now();
        ClusterClock clock = new ClusterClock(() -> right.plus(Duration.ofDays(400)), () -> Instant.EPOCH);
        clock.compareWith(List.of(clock.leadOf(right), clock.leadOf(right)));

        database.jumpTo(clock.instant());
        database.write();

        assertEquals(List.of("day 0", "day 1", "day 2"), rows(database));
    }

    @Test
    void afterTheClockOfASingleNodeHasJumpedAhead_aPointIsDeletedOnlyAtItsRealTime() {
        ScheduledDatabase database = afterDays("daily=3", 3);
        database.gaps = List.of(new DeletionTime.Gap(evening(2), evening(402)));

        database.jumpTo(evening(402));
        database.reconcile();
        assertEquals(List.of("day 0", "day 1", "day 2"), rows(database));
        database.passTo(evening(403));
        assertEquals(List.of("day 1", "day 2"), rows(database));

        database.gaps = List.of();
        database.reconcile();
        assertEquals(List.of("day 2"), rows(database));
    }

    @Test
    void afterAGapInTime_noPointFormerTimelineOrHistoryExpiresUntilTheGapIsTrusted() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "none");
        database.commit("first");
        database.restore("second");
        Instant stop = database.now();
        database.ask(new PointRequest.Create("mine", database.present(), Optional.of(stop.plusSeconds(3600))));
        database.gaps = List.of(new DeletionTime.Gap(stop, evening(30)));

        database.jumpTo(evening(30));
        database.write();
        database.world.awaitIdle();

        assertEquals(List.of("mine"), names(database.points()));
        assertEquals(List.of(), List.copyOf(database.world.store.deletedTimelines));
        assertEquals(stop.minus(Samples.TUNABLES.retention().history()), database.bucket.keptFrom(Samples.BASE));

        database.gaps = List.of();
        database.write();
        database.world.awaitIdle();

        assertEquals(List.of(), database.points());
        assertEquals(2, database.world.store.deletedTimelines.size());
    }

    @Test
    void afterAClockWasSetBack_theScheduleGoesOn_andDeletesNothingEarly() {
        ScheduledDatabase database = afterDays("daily=3,monthly=24", 10);
        database.jumpTo(evening(60));
        database.commit("ahead");
        database.passTo(evening(61));
        database.commit("still ahead");
        List<String> before = rows(database);

        database.jumpTo(evening(10));
        database.write();
        assertEquals(before, rows(database));
        assertTrue(database.view().nextPointAt().orElseThrow().isBefore(evening(11)));
        database.passTo(evening(11));

        assertTrue(rows(database).containsAll(before));
        assertTrue(rows(database).contains("still ahead"), rows(database)::toString);
    }

    @Test
    void usersPointsStayAndKeepTheirNames_andOnlyTheyCountAgainstTheLimit() {
        ScheduledDatabase database = afterDays("daily=2", 2);
        for (int number = 1; number < RestorePoint.MOST; number++) {
            create(database, "mine" + number);
        }
        assertInstanceOf(HistoryReply.Points.class, create(database, "end-of-2026-11-24"));
        assertInstanceOf(HistoryReply.Conflict.class, create(database, "more"));
        assertInstanceOf(
                HistoryReply.Conflict.class,
                database.ask(new PointRequest.SetExpiry("end-of-2026-11-22", Optional.empty())));

        database.commit("day 2");
        database.passTo(evening(30));

        List<RestorePointView> points = database.points();
        assertEquals(RestorePoint.MOST + 1, points.size());
        assertEquals("end-of-2026-11-24_2", points.getLast().name());
        assertEquals("day 2", database.rowsOf(points.getLast()));
    }

    @Test
    void aScheduledPointWhoseExpiryIsSetToNeverStays() {
        ScheduledDatabase database = afterDays("daily=2", 2);
        assertTrue(database.points().getFirst().expiresAt().isPresent());

        RestorePointView kept = database.points(new PointRequest.SetExpiry("end-of-2026-11-22", Optional.empty()))
                .getFirst();
        database.passTo(evening(30));
        assertEquals(List.of("day 0", "day 1"), rows(database));
        database.set(POINT_SCHEDULE, "none");

        assertEquals(Optional.empty(), kept.expiresAt());
        assertFalse(kept.scheduled());
        assertEquals(List.of("day 0"), rows(database));
    }

    @Test
    void ifAUserLetsTheNewestPointExpire_theLaterPeriodsGetAnother() {
        ScheduledDatabase database = afterDays("monthly=12", 9);
        database.passTo(evening(10));

        database.ask(new PointRequest.SetExpiry("end-of-2026-11-30", Optional.of(evening(45))));
        database.passTo(evening(50));

        assertEquals(List.of("day 8"), rows(database));
        assertEquals(
                List.of(new Periods("month", "2026-12", "2026-12")),
                database.points().getFirst().standsFor());
    }

    @Test
    void ifAUserDeletesTheNewestPoint_theNextMidnightGetsAnother() {
        ScheduledDatabase database = afterDays("daily=7", 1);
        database.passTo(evening(3));

        database.ask(new PointRequest.Delete("end-of-2026-11-22"));
        database.passTo(evening(4));

        assertEquals(List.of("end-of-2026-11-26"), names(database.points()));
        assertEquals(List.of("day 0"), rows(database));
    }

    @Test
    void aShorterScheduleDeletesThePointsThatItHasNamed() {
        ScheduledDatabase database = afterDays("daily=7,weekly=4", 5);
        create(database, "mine");
        List<String> all = names(database.points());

        List<String> named = names(database.points(new PointRequest.NotKeptBy(PointSchedule.of("daily=2,weekly=1"))));
        assertEquals(List.of("end-of-2026-11-23", "end-of-2026-11-24"), named);
        assertEquals(all, names(database.points()));
        database.set(POINT_SCHEDULE, "daily=2,weekly=1");
        assertEquals(all.stream().filter(name -> !named.contains(name)).toList(), names(database.points()));

        assertEquals(
                3,
                database.points(new PointRequest.NotKeptBy(PointSchedule.of("none")))
                        .size());
        database.set(POINT_SCHEDULE, "none");
        assertEquals(List.of("mine"), names(database.points()));
        assertEquals(
                1,
                database.bucket.seals().stream()
                        .map(SealRequest::timeline)
                        .filter(database.bucket.isDeleted.negate())
                        .count());
    }

    @Test
    void aRestoreGetsAPoint_althoughNoWriterHasRunSince() {
        ScheduledDatabase database = afterDays("daily=7", 1);
        assertEquals(Optional.empty(), database.view().nextPointAt());

        database.restore("restored");
        database.passTo(evening(1));

        assertEquals(List.of("day 0", "restored"), rows(database));
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aPointThatIsMadeAfterAResetForAMomentBeforeItsMaskCannotBeRestored(boolean required) {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7", Optional.of(PARENT));
        database.commit("unmasked");
        database.jumpTo(MONDAY.plusSeconds(1));
        database.reset("masked", PARENT, required ? MASK : new Preparation(Optional.empty(), false, MASK.demanded()));

        database.passTo(evening(1));

        assertEquals(List.of("unmasked", "masked"), rows(database));
        assertEquals(
                List.of(true, false),
                names(database.points()).stream()
                        .map(name -> ((HistoryReply.Located) database.locate(name)).beforeMask())
                        .toList());
    }

    @Test
    void theScheduleOfADeletedDatabaseWaitsForItsUndelete() {
        ScheduledDatabase database = afterDays("daily=2", 2);
        database.commit("day 2");
        database.write(new DatabaseEvent.DatabaseHidden(evening(30), database.now()));

        database.passTo(evening(6));
        assertEquals(Optional.empty(), database.view().nextPointAt());
        assertEquals(2, database.bucket.seals().size());
        assertTrue(database.world.store.deletedTimelines.isEmpty());

        database.write(new DatabaseEvent.DatabaseUndeleted("app", "demo", database.now()));
        assertEquals(List.of("day 2"), rows(database));
    }

    @Test
    void aRunningDatabaseGetsItsPointOnceItsArchiveHasPassedMidnight_andTheCatalogAnswers() {
        ScheduledDatabase database = new ScheduledDatabase(KIT, "daily=7");
        World world = database.world;
        world.wake(2);
        database.bucket.append(Samples.TIMELINE, MONDAY.minusSeconds(1), Optional.of("before"));
        database.bucket.append(Samples.TIMELINE, MONDAY.plusSeconds(1), Optional.of("after"));
        Lsn end = database.bucket.end(Samples.TIMELINE);
        database.jumpTo(evening(0));

        world.timePasses(Duration.ofHours(1));
        QuorumCommand.Confirm confirm = world.expectQuorum(QuorumCommand.Confirm.class);
        assertEquals(List.of(), database.points());

        world.catalog.failures.set(Integer.MAX_VALUE);
        confirm.replyTo()
                .tell(Optional.of(
                        advanced(2, Samples.BASE.history().append(2, Samples.BASE.end()), end, List.of(), false)));
        world.awaitEvent(HistoryEvent.ScheduleCompared.class);
        world.awaitIdle();
        assertEquals(List.of(), database.points());

        world.catalog.failures.set(0);
        world.timePasses(Duration.ofSeconds(3));
        assertEquals(List.of("before"), rows(database));
        assertEquals("ready", world.catalog.last());
    }
}
