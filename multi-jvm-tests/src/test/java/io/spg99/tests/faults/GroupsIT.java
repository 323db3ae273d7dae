package io.spg99.tests.faults;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.MachineCluster;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Rounds;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.faults.support.FaultDatabase;
import io.spg99.tests.faults.support.FaultPlatform;
import io.spg99.tests.faults.support.ReplacedSafekeepers;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.SourceServer;
import java.io.IOException;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.Statement;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.FutureTask;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.parallel.Isolated;

/**
 * Two Safekeeper groups of real processes. The tests share one platform, and each can run alone. The last two destroy
 * the second group and replace the first one.
 */
@Slow.Faults
@Isolated
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class GroupsIT {

    private static final String GROUPS = "/v2/safekeeper-groups/";
    private static final Duration CLIENTS_PAUSE = Duration.ofMillis(50);
    private static final Duration LONGEST_PAUSE = Duration.ofSeconds(5);
    private static final Duration LONGEST_LOSS = Duration.ofSeconds(15);

    private FaultPlatform platform;
    private final List<FaultDatabase> databases = new ArrayList<>();

    @BeforeAll
    void start() throws Exception {
        platform = FaultPlatform.startWith(MachineCluster.PATIENT);
        platform.startSecondGroup();
    }

    @AfterEach
    void deleteDatabases() {
        databases.forEach(FaultDatabase::delete);
        databases.clear();
    }

    @AfterAll
    void end() throws IOException {
        if (platform != null) {
            platform.close();
        }
    }

    private ApiClient api() {
        return platform.dev().api();
    }

    private Cli.Outcome cli(String... arguments) throws Exception {
        return new Cli(platform.dev()).run(arguments);
    }

    private static String name(FaultDatabase database) {
        return database.tenant() + "/" + database.name();
    }

    private FaultDatabase create(String fields) throws Exception {
        FaultDatabase database = platform.createDatabase(fields);
        databases.add(database);
        return database;
    }

    private FaultDatabase createIn(int group) throws Exception {
        FaultDatabase database = create(",\"safekeeper_group\":" + group);
        assertEquals(group, groupOf(database));
        return database;
    }

    private static int groupOf(FaultDatabase database) {
        return database.describe().path("safekeeper_group").asInt();
    }

    private static Ledger ledger(FaultDatabase database) throws Exception {
        return database.openLedger(2, 5).thinking(CLIENTS_PAUSE);
    }

    private ApiClient.Answer move(FaultDatabase database, int group) {
        return api().post(database.path() + "/move", "{\"safekeeper_group\":" + group + "}");
    }

    private static void assertRefused(int status, String words, ApiClient.Answer answer) {
        assertEquals(status, answer.status(), answer::toString);
        assertTrue(answer.body().path("message").asText().contains(words), answer::toString);
    }

    private static void await(String what, Callable<Boolean> condition) {
        Awaitility.await(what)
                .atMost(WaitLimits.HANG)
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(20))
                .until(condition);
    }

    private boolean holds(String safekeeper, String timeline) {
        return Files.exists(
                platform.safekeeperDirectory(safekeeper).resolve("timelines").resolve(timeline));
    }

    @Test
    @Order(1)
    void givenALedger_whenItsDatabaseMovesAndMovesBack_thenItKeepsItsCommitsAndItsHistory() throws Exception {
        FaultDatabase database = createIn(1);
        assertRefused(409, "there is no Safekeeper group 3", move(database, 3));
        assertRefused(400, "from 1 to 255", move(database, 0));
        try (Ledger ledger = ledger(database)) {
            long before = ledger.mark();
            Instant moment = Instant.now();
            long after = ledger.mark();

            cli("db", "move", name(database), "--group", "2").good();
            ledger.awaitProgress(10);

            String timeline = database.describe().path("timeline_id").asText();
            assertEquals(2, groupOf(database));
            await(
                    "the WAL is only in the second group",
                    () -> FaultPlatform.SECOND_GROUP.stream().allMatch(id -> holds(id, timeline))
                            && FaultPlatform.SAFEKEEPERS.stream()
                                    .noneMatch(id -> holds(id, timeline) || holds(id, database.timeline())));
            assertEquals(202, move(database, 2).status());
            assertEquals(timeline, database.describe().path("timeline_id").asText(), "a repeated move does nothing");
            ledger.verify(database.branch("earlier", moment).url(), before, after);
            assertEquals(0, database.history().path("restores").size(), "a move is nothing to undo");

            assertEquals(1, move(database, 1).body().path("safekeeper_group").asInt());
            ledger.awaitProgress(10);
            ledger.stop();
            ledger.verify();
            assertEquals(Map.of(), ledger.failures());
        }
        assertEquals(202, move(database, 2).status());
        database.restore("now");
        assertEquals(2, groupOf(database), "a restore stays in the group");
        database.amcheck();
    }

    /** The steps of a move. */
    private enum Step {
        /** The move is recorded, and waits for an open transaction. */
        DRAINING("move to Safekeeper group \\d requested"),
        /** The writer has ended, and the old group is asked for its promises and its last WAL. */
        ARCHIVING("stopping -> stopped"),
        /** The new timeline is in object storage, and perhaps not in the journal. */
        SEALED("sealed in"),
        /** The new timeline is in the journal, and the new group has not answered. */
        CREATING("stopped -> creating, move");

        private final Pattern logged;

        Step(String logged) {
            this.logged = Pattern.compile(logged);
        }
    }

    @Test
    @Order(2)
    @Ci
    void givenALedger_whenThePlatformIsKilledAtEachStepOfAMove_thenTheMoveEndsAndNothingIsLost() throws Exception {
        FaultDatabase database = createIn(1);
        try (Ledger ledger = ledger(database)) {
            // Each step costs a start of the platform. DatabaseHistoryTest restarts the actor within the seal.
            for (Step step : Rounds.all() ? List.of(Step.values()) : List.of(Step.DRAINING, Step.CREATING)) {
                // The first group must answer, because the journal is in it.
                int to = step == Step.ARCHIVING ? 1 : 2;
                if (groupOf(database) == to) {
                    assertEquals(202, move(database, 3 - to).status());
                    ledger.awaitProgress(5);
                }
                killAt(step, database, to);
                database.await(json -> json.path("safekeeper_group").asInt() == to
                        && !json.path("restoring").asBoolean());
                ledger.awaitProgress(5);
            }
            ledger.stop();
            ledger.verify();
        }
        database.amcheck();
    }

    private void killAt(Step step, FaultDatabase database, int to) throws Exception {
        int from = platform.log().length();
        try (Connection open = database.connect();
                Statement statement = open.createStatement()) {
            open.setAutoCommit(false);
            statement.execute("SELECT 1");
            Thread.ofPlatform().daemon().start(new FutureTask<>(() -> move(database, to)));
            awaitLog(Step.DRAINING, from);
            if (step != Step.DRAINING) {
                open.rollback();
                if (step == Step.CREATING) {
                    // A frozen node is removed after some seconds, so the freeze comes as late as it can.
                    awaitLog(Step.ARCHIVING, from);
                    freezeSecondGroup();
                }
                awaitLog(step, from);
            }
            platform.killDev();
        }
        for (String id : FaultPlatform.SECOND_GROUP) {
            platform.safekeeper(id).thaw();
        }
        platform.startDev();
        platform.startSecondGroup();
    }

    private void freezeSecondGroup() throws IOException {
        for (String id : FaultPlatform.SECOND_GROUP) {
            platform.safekeeper(id).freeze();
        }
    }

    private void awaitLog(Step step, int from) {
        await("the step " + step, () -> step.logged.matcher(platform.log()).find(from));
    }

    @Test
    @Order(3)
    void givenSlotsAndASubscription_whenAGroupIsDrained_thenOnlyTheSlotKeepsItsDatabaseThere() throws Exception {
        FaultDatabase sleeping = createIn(2);
        sleeping.execute("CREATE TABLE item AS SELECT 7 AS n");
        sleeping.stop();
        FaultDatabase publisher = create(",\"safekeeper_group\":2,\"logical_replication\":true,\"replicas\":1");
        publisher.execute(
                "CREATE TABLE item (n int)",
                "SELECT pg_create_logical_replication_slot('feed', 'test_decoding')",
                "INSERT INTO item VALUES (1)");
        assertEquals(
                1,
                publisher.number(
                        "SELECT count(*) FROM pg_logical_slot_peek_changes('feed', NULL, NULL) WHERE data LIKE '%INSERT%'"));
        assertRefused(409, "drop feed", move(publisher, 1));
        SourceServer source = SourceServer.shared(17);
        source.createDatabase("moved", "");
        source.execute(
                "moved",
                "CREATE TABLE item (n int); CREATE PUBLICATION items FOR TABLE item; INSERT INTO item VALUES (1)");
        FaultDatabase subscriber = createIn(2);
        subscriber.execute(
                "CREATE TABLE item (n int)",
                "CREATE SUBSCRIPTION moved CONNECTION '%s' PUBLICATION items".formatted(source.dsn("moved")));
        await(
                "the table is copied",
                () -> subscriber.number("SELECT count(*) FROM pg_subscription_rel WHERE srsubstate IN ('s', 'r')")
                        == 1);
        source.execute("moved", "INSERT INTO item VALUES (10)");
        await("a change is applied", () -> subscriber.number("SELECT sum(n) FROM item") == 11);

        FaultDatabase deleted = create(",\"safekeeper_group\":2,\"logical_replication\":true");
        deleted.execute(
                "CREATE TABLE item AS SELECT 5 AS n",
                "SELECT pg_create_logical_replication_slot('unread', 'pgoutput')");
        deleted.await(json -> !json.path("slots").isEmpty());
        assertEquals(202, api().delete(deleted.path() + "?force=true").status());

        assertEquals(202, api().post(GROUPS + "2/drain", "").status());
        await(
                "only the slot's database is left",
                () -> platform.group(2).path("databases").asInt() == 1
                        && platform.group(2)
                                .path("last_error")
                                .asText()
                                .startsWith(name(publisher) + ": replication slots"));

        assertEquals("stopped", sleeping.describe().path("state").asText());
        assertEquals(200, api().post(deleted.path() + "/undelete", "").status());
        assertEquals(1, groupOf(deleted));
        assertEquals(5, deleted.number("SELECT n FROM item"));
        assertEquals(7, sleeping.number("SELECT n FROM item"));
        subscriber.await(json -> json.path("state").asText().equals("ready"));
        source.execute("moved", "INSERT INTO item VALUES (100)");
        await("the subscription continues", () -> subscriber.number("SELECT max(n) FROM item") == 100);
        assertEquals(111, subscriber.number("SELECT sum(n) FROM item"));
        subscriber.execute("DROP SUBSCRIPTION moved");
        assertEquals(1, groupOf(create("")));
        assertRefused(409, "is drained", move(sleeping, 2));
        assertRefused(409, "no other Safekeeper group", api().post(GROUPS + "1/drain", ""));
        assertRefused(409, "drain it first", api().delete(GROUPS + "2"));

        publisher.execute("SELECT pg_drop_replication_slot('feed')");
        assertTrue(cli("groups", "drain", "2").good().out().contains("drained"));
        assertEquals(1, publisher.number("SELECT n FROM item"));
        assertRefused(409, "stop its Safekeepers first", api().delete(GROUPS + "2"));
        cli("groups", "undrain", "2").good();
        assertEquals(2, groupOf(create("")), "the empty group has most room");
    }

    @Test
    @Order(4)
    void givenSixLedgers_whenOneSafekeeperOfEachGroupAndThenTheSecondGroupAreLost_thenOnlyItsLastSecondsAre()
            throws Exception {
        Map<FaultDatabase, Ledger> first = new LinkedHashMap<>();
        Map<FaultDatabase, Ledger> second = new LinkedHashMap<>();
        List<Ledger> all = new ArrayList<>();
        try {
            for (int i = 0; i < 6; i++) {
                FaultDatabase database = createIn(1 + i % 2);
                all.add(ledger(database));
                (i % 2 == 0 ? first : second).put(database, all.getLast());
            }
            Instant marked = Instant.now();
            Map<Ledger, Long> marks = all.stream().collect(Collectors.toMap(ledger -> ledger, Ledger::mark));
            FaultDatabase sleeping = createIn(2);
            sleeping.execute("CREATE TABLE item AS SELECT 7 AS n");
            sleeping.stop();
            FaultDatabase unwanted = createIn(2);
            assertRefused(409, "a drain empties it", api().post(GROUPS + "2/recover", ""));
            loseOneSafekeeperOfEachGroup(all);
            await("the marks are old enough", () -> Instant.now().isAfter(marked.plus(LONGEST_LOSS)));
            List<Long> generations =
                    first.keySet().stream().map(FaultDatabase::generation).toList();

            destroySecondGroup(sleeping.tenant());
            // They would rightly notice that the last commits have vanished.
            second.values().forEach(Ledger::close);
            assertEquals(
                    202,
                    api().delete(unwanted.path() + "?force=true&purge=true").status());
            await("health names the group", () -> api().text("/v2/health").contains("commits in group 2 wait"));
            assertRefused(409, "spg99 groups recover 2", move(sleeping, 1));
            assertEquals(1, groupOf(create("")));

            cli("groups", "recover", "2", "--yes").good();

            for (Map.Entry<FaultDatabase, Ledger> each : second.entrySet()) {
                each.getKey().await(json -> !json.path("restoring").asBoolean());
                assertEquals(1, groupOf(each.getKey()));
                each.getValue()
                        .verify(
                                each.getKey().url(),
                                Objects.requireNonNull(marks.get(each.getValue())),
                                Long.MAX_VALUE);
                each.getKey().amcheck();
            }
            assertEquals(7, sleeping.number("SELECT n FROM item"));
            api().awaitDatabase(
                            sleeping.tenant(),
                            "late",
                            WaitLimits.HANG,
                            json -> json.path("state").asText().equals("stopped"));
            await(
                    "the list has no old error",
                    () -> !api().text("/v2/tenants/" + sleeping.tenant() + "/dbs")
                            .contains("cannot be reached"));
            assertEquals(404, api().get(unwanted.path()).status());
            for (Ledger ledger : first.values()) {
                ledger.awaitProgress(5);
                ledger.stop();
                ledger.verify();
                assertEquals(Map.of(), ledger.failures());
            }
            assertEquals(
                    generations,
                    first.keySet().stream().map(FaultDatabase::generation).toList());
        } finally {
            all.forEach(Ledger::close);
        }
        cli("groups", "remove", "2").good();
        assertEquals(2, cli("groups").good().out().lines().count());
        await(
                "health misses no Safekeeper of the group",
                () -> !api().text("/v2/health").contains("g2-sk"));
    }

    private void loseOneSafekeeperOfEachGroup(List<Ledger> ledgers) throws Exception {
        ledgers.forEach(Ledger::takeLongestGap);
        platform.kill("sk2");
        platform.kill("g2-sk3");
        await(
                "the cluster has noticed",
                () -> platform.group(1).path("reachable").asInt() == 2
                        && platform.group(2).path("reachable").asInt() == 2);
        for (Ledger ledger : ledgers) {
            ledger.awaitProgress(20);
            Duration pause = ledger.takeLongestGap();
            System.out.println("[figures] longest pause after the loss of a Safekeeper in each group: "
                    + pause.toMillis() + " ms");
            // Only -Plong has the machine to itself for long enough to check times.
            assertTrue(!Rounds.all() || pause.compareTo(LONGEST_PAUSE) <= 0, pause::toString);
        }
    }

    /** The group is lost just as it should create the timeline of the database {@code late}. */
    private void destroySecondGroup(String tenant) throws IOException {
        platform.safekeeper("g2-sk1").freeze();
        Thread.ofPlatform()
                .daemon()
                .start(new FutureTask<>(() ->
                        api().post("/v2/tenants/" + tenant + "/dbs", "{\"name\":\"late\",\"safekeeper_group\":2}")));
        await(
                "the creation has begun",
                () -> api().get("/v2/tenants/" + tenant + "/dbs/late").status() == 200);
        for (String id : FaultPlatform.SECOND_GROUP) {
            platform.safekeeper(id).close();
            FileTree.delete(platform.safekeeperDirectory(id));
        }
    }

    @Test
    @Order(5)
    void givenDatabasesThatSleep_whenEachSafekeeperIsReplacedInTurn_thenAllWakeWithWhatTheyHad() throws Exception {
        // The test before this one has killed one of them.
        platform.startSafekeepers();
        platform.awaitHealth();
        try (ReplacedSafekeepers safekeepers = new ReplacedSafekeepers(platform)) {
            safekeepers.replaceEachInTurn();
        }
    }
}
