package io.spg99.lifecycle.database;

import static io.spg99.lifecycle.database.event.EventFixtures.restoreStarted;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.dataformat.cbor.databind.CBORMapper;
import io.spg99.compute.slot.SlotReport;
import io.spg99.lifecycle.database.DatabaseState.Existing;
import io.spg99.lifecycle.database.event.Backdating;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreFailed;
import io.spg99.lifecycle.database.event.DatabaseEvent.RestoreStarted;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineCreated;
import io.spg99.lifecycle.database.event.DatabaseEvent.TimelineReplaced;
import io.spg99.lifecycle.database.event.DatabaseEvent.TunablesChanged;
import io.spg99.lifecycle.database.event.Measures;
import io.spg99.lifecycle.database.event.Replacement;
import io.spg99.lifecycle.database.timeline.SealPlans;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.BroughtBack;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.SerializerWithStringManifest;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * Events (and the state in snapshots) once written must be readable for ever: {@code golden/<manifest>.cbor} holds what was
 * written by the first version. A new kind gets its file with {@code -Dspg99.write=true}; an old file is never changed.
 */
class GoldenEventsTest {

    private static final Path GOLDEN = Path.of("src", "test", "resources", "golden");
    private static final ObjectMapper CBOR = new CBORMapper();

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final Serialization SERIALIZATION = SerializationExtension.get(Adapter.toClassic(KIT.system()));

    @TestFactory
    Stream<DynamicTest> whatTheFirstVersionWroteIsRead() {
        Existing state = (Existing) LifecycleTest.in(Lifecycle.READY);
        return Stream.concat(Samples.EVENTS.stream(), Stream.of(state))
                .map(value -> DynamicTest.dynamicTest(value.getClass().getSimpleName(), () -> check(value, "")));
    }

    @Test
    void theStateOfARestoredDatabaseIsRead() throws Exception {
        DatabaseState state = LifecycleTest.in(Lifecycle.STOPPED);
        for (Class<?> kind : List.of(
                RestoreStarted.class,
                TimelineReplaced.class,
                TimelineCreated.class,
                RestoreStarted.class,
                RestoreFailed.class,
                RestoreStarted.class)) {
            state = DatabaseState.transition(
                    state,
                    Samples.EVENTS.stream().filter(kind::isInstance).findFirst().orElseThrow());
        }
        // The release that wrote the file did not know the time of the last change.
        Existing now = (Existing) state;
        check(
                new Existing(
                        now.lifecycle(),
                        now.spec(),
                        now.base(),
                        now.generation(),
                        now.writer(),
                        now.configured(),
                        now.failures(),
                        now.lastError(),
                        now.createdAt(),
                        now.lastUsed(),
                        now.scale(),
                        now.known(),
                        now.past(),
                        now.deletion(),
                        now.jobsOnSince(),
                        now.duePoint(),
                        Optional.empty()),
                ".restored");
    }

    @Test
    void theStateAfterAFailedRestoreAndTheNamesOfSubscriptionsAreRead() throws Exception {
        DatabaseState state = LifecycleTest.in(Lifecycle.STOPPED);
        for (DatabaseEvent event : List.of(
                new DatabaseEvent.TimelineMeasured(
                        Measures.NONE.withSubscriptions(List.of("orders")), Optional.empty(), Samples.AT),
                restoreStarted("1".repeat(32), new Copy(Samples.SOURCE, true), Samples.AT),
                new RestoreFailed("the moment is gone", Samples.AT, false))) {
            state = DatabaseState.transition(state, event);
        }
        check(state, ".failed");
    }

    @Test
    void theStateOfAnUndeletedDatabaseIsRead() throws Exception {
        DatabaseState hidden = DatabaseState.transition(
                LifecycleTest.in(Lifecycle.STOPPED),
                new DatabaseEvent.DatabaseHidden(Samples.AT.plusSeconds(3600), Samples.AT));
        check(hidden, ".hidden");
        check(
                DatabaseState.transition(hidden, new DatabaseEvent.DatabaseUndeleted("shop", "acme", Samples.AT)),
                ".undeleted");
    }

    @Test
    void theStateDuringATakeoverIsRead() throws Exception {
        DatabaseState following = DatabaseState.transition(
                LifecycleTest.in(Lifecycle.READY), new DatabaseEvent.StandbyStarted(4, Samples.AT));

        check(
                DatabaseState.transition(following, new DatabaseEvent.TakeoverStarted("killed", Samples.AT)),
                ".takeover");
    }

    @Test
    void theStartOfAMoveToAnotherBuildIsRead() throws Exception {
        Copy move = SealPlans.move((Existing) LifecycleTest.in(Lifecycle.READY), "17-icu78-lz4");
        check(restoreStarted(Samples.RESTORED.timeline().timeline().value(), move, Samples.AT), ".move");
    }

    @Test
    void aChosenBuildAndAnUpgradeAreRead() throws Exception {
        DatabaseSpec spec = Samples.spec("db1").withBuild(Optional.of("18-icu78-lz4"));
        Sealed sealed = new Sealed("image", Samples.RESTORED.timeline(), new Lsn(8), Optional.empty(), List.of(), 1)
                .withAffectedIndexes(List.of("public.words"));
        Replacement upgraded = SealPlans.upgraded(spec, sealed, "before_upgrade_to_18");

        check(new DatabaseEvent.DatabaseCreated(spec, Samples.AT), ".build");
        check(
                new TimelineReplaced(
                        StoredBase.of(Samples.RESTORED), 0, 4, new Lsn(8), 1, upgraded, Measures.NONE, Samples.AT),
                ".upgrade");
    }

    @Test
    void aMoveToAnotherGroupIsRead() throws Exception {
        Existing database = (Existing) LifecycleTest.in(Lifecycle.READY);
        TimelineBase base = Samples.RESTORED.timeline();
        SafekeeperGroup second = new SafekeeperGroup(2);
        Copy move = SealPlans.move(database, new GroupMove(SafekeeperGroup.FIRST, second, false));
        Replacement moved =
                SealPlans.moved(database.spec(), new Sealed("image", base, new Lsn(8), Optional.empty(), List.of(), 1));

        check(restoreStarted(base.timeline().in(second).value(), move, Samples.AT), ".group");
        check(
                new TimelineReplaced(
                        StoredBase.of(Samples.RESTORED), 0, 4, new Lsn(8), 1, moved, Measures.NONE, Samples.AT),
                ".group");
    }

    @Test
    void theStateOfADatabaseThatIsRestoredToAPointIsRead() throws Exception {
        DatabaseState state = DatabaseState.transition(
                LifecycleTest.in(Lifecycle.STOPPED), new DatabaseEvent.RestorePointSet(Samples.POINT, Samples.AT));
        Copy from = new Copy(Samples.POINT.source().orElseThrow(), true);

        check(DatabaseState.transition(state, restoreStarted("1".repeat(32), from, Samples.AT)), ".point");
    }

    @Test
    void theStateOfADatabaseWithAScheduleIsRead() throws Exception {
        RestorePoint point = RestorePoint.ofSchedule(
                        "end-of-2026-11-21", Samples.TIMELINE, Samples.SOURCE, Samples.AT, Samples.AT)
                .sealed(new Sealed("image", Samples.RESTORED.timeline(), new Lsn(8), Optional.empty(), List.of(), 1));
        DatabaseEvent newest = new DatabaseEvent.RestorePointSet(point.asNewest(Optional.of(Samples.AT)), Samples.AT);
        Tunables scheduled = StoredSettings.with(Samples.TUNABLES, DatabaseSetting.POINT_SCHEDULE, "daily=7,weekly=4");
        DatabaseState state = DatabaseState.transition(
                LifecycleTest.in(Lifecycle.STOPPED), new TunablesChanged(scheduled, Samples.AT));

        check(new DatabaseEvent.RestorePointSet(point.expiring(Optional.empty()), Samples.AT), ".scheduled");
        check(new DatabaseEvent.ScheduleAdvanced(Optional.empty(), Samples.AT), ".unchanged");
        check(DatabaseState.transition(state, newest), ".schedule");
    }

    @Test
    void anIsolatedCopyAndLockedRolesAreRead() throws Exception {
        BroughtBack roles = new BroughtBack(List.of(), List.of(), List.of("leaver"), List.of("payment"), 1);

        check(new TunablesChanged(OutgoingConnections.with(Samples.TUNABLES, false), Samples.AT), ".isolated");
        check(
                new DatabaseEvent.TimelineBegun(
                        Samples.TIMELINE.value(),
                        0,
                        Optional.empty(),
                        Optional.empty(),
                        Samples.MEASURES,
                        Samples.AT,
                        Optional.of(roles)),
                ".locked");
    }

    @Test
    void aTrialAndAMaxPauseAreRead() throws Exception {
        Copy from = new Copy(Samples.SOURCE, true).withMaxPause(Optional.of(Duration.ofSeconds(30)));
        DatabaseEvent.Trial trial = new DatabaseEvent.Trial("2".repeat(32), "18-icu78-lz4", new Lsn(8));
        check(new RestoreStarted("1".repeat(32), from, Samples.AT, Optional.of(trial)), ".trial");
    }

    @Test
    void aMoveThatKeepsSlotsIsRead() throws Exception {
        check(restoreStarted("1".repeat(32), new Copy(Samples.SOURCE, true).keepingSlots(true), Samples.AT), ".slots");
    }

    @Test
    void aCancellationIsRead() throws Exception {
        check(new RestoreFailed("it was cancelled", Samples.AT, true), ".cancelled");
    }

    @Test
    void theSettingsOfReadersAreRead() throws Exception {
        check(new TunablesChanged(Samples.TUNABLES.with(new Readers(true, 2)), Samples.AT), ".readers");
    }

    @Test
    void theLimitsOfADatabaseAreRead() throws Exception {
        Limits limits = new Limits(Optional.of(10_000_000_000L), Optional.of(20_000_000L));
        check(new TunablesChanged(Samples.TUNABLES.with(limits), Samples.AT), ".limits");
    }

    @Test
    void theSettingsWithoutAFieldOfTheirOwnAreRead() throws Exception {
        Tunables sorted = StoredSettings.with(Samples.TUNABLES, DatabaseSetting.LOCALE, "de-DE");
        Tunables managed = StoredSettings.with(sorted, DatabaseSetting.SQL_MANAGED, "true");
        Tunables pooled = StoredSettings.with(managed, DatabaseSetting.ROLE_POOL_MODE, "transaction");
        check(new TunablesChanged(pooled, Samples.AT), ".more");
    }

    @Test
    void theStartOfAPreparedResetIsRead() throws Exception {
        Preparation steps = new Preparation(Optional.of("DELETE FROM card"), true, Optional.of("CALL seed()"));
        Copy from = new Copy(Samples.SOURCE, false).with(Optional.of(steps));
        check(restoreStarted(Samples.RESTORED.timeline().timeline().value(), from, Samples.AT), ".prepared");
    }

    @Test
    void theSlotsOfASleepingDatabaseAreRead() throws Exception {
        SlotReport.Slot slot = new SlotReport.Slot(
                "feed", "pgoutput", false, new Lsn(8), new Lsn(16), 1, 9, new SlotReport.Usage(0.5, "keeps WAL"));
        check(
                new DatabaseEvent.TimelineMeasured(
                        Measures.NONE.withSlots(List.of(slot)), Optional.empty(), Samples.AT),
                ".slots");
    }

    @Test
    void theNoteOfAClockThatWasBehindIsRead() throws Exception {
        Measures measures = Measures.NONE.withBackdating(Optional.of(new Backdating(Duration.ofDays(30), Samples.AT)));
        check(new DatabaseEvent.TimelineMeasured(measures, Optional.empty(), Samples.AT), ".backdating");
    }

    private static void check(Object value, String variant) throws Exception {
        SerializerWithStringManifest serializer = (SerializerWithStringManifest) SERIALIZATION.findSerializerFor(value);
        String manifest = serializer.manifest(value);
        Path file = GOLDEN.resolve(manifest + variant + ".cbor");
        if (Boolean.getBoolean("spg99.write") && !Files.exists(file)) {
            Files.createDirectories(GOLDEN);
            Files.write(file, serializer.toBinary(value));
        }
        byte[] golden = read(file);
        assertEquals(json(value), json(serializer.fromBinary(golden, manifest)));
        JsonNode now = CBOR.readTree(serializer.toBinary(value));
        assertTrue(isWithin(CBOR.readTree(golden), now), "what is written now lacks or changes fields: " + now);
        // Jackson would also store the result of a public method whose name begins with "is" or "get".
        List<String> components = Stream.of(value.getClass().getRecordComponents())
                .map(RecordComponent::getName)
                .toList();
        now.fieldNames().forEachRemaining(field -> assertTrue(components.contains(field), field));
    }

    /** Records may have got more fields, with defaults for what was written before. */
    private static boolean isWithin(JsonNode old, JsonNode now) {
        return old.isObject()
                ? old.properties().stream()
                        .allMatch(
                                field -> now.has(field.getKey()) && isWithin(field.getValue(), now.get(field.getKey())))
                : old.equals(now);
    }

    private static byte[] read(Path file) throws IOException {
        return Files.readAllBytes(file);
    }

    /** Compares by content: a TimelineBase holds an array. */
    private static String json(Object value) throws IOException {
        return value instanceof DatabaseEvent || value instanceof DatabaseState
                ? ApiJson.MAPPER.writeValueAsString(value)
                : "not a value of ours: " + value;
    }
}
