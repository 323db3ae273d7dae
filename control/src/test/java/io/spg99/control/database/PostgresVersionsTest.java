package io.spg99.control.database;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.catalog.tenant.Tenant;
import io.spg99.control.cluster.FakeNodes;
import io.spg99.control.group.GroupPlacement;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.operation.DatabaseClients;
import io.spg99.control.operation.DatabaseOperations;
import io.spg99.control.operation.KeptLimit;
import io.spg99.control.operation.NewDatabase;
import io.spg99.control.operation.NodeBuilds;
import io.spg99.control.operation.OfferedVersions;
import io.spg99.control.operation.OperationWiring;
import io.spg99.control.operation.OwnerSessions;
import io.spg99.control.operation.PostgresChoice;
import io.spg99.control.role.RoleListener;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.Refused;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.CountingAudit;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.gateway.client.ConnectedClient;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.postgres.PostgresMajor;
import io.spg99.storage.agent.BuildEffect;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** How a database gets and changes its version, on a platform whose default is 18. */
class PostgresVersionsTest {

    private static final String DBS = "/v2/tenants/acme/dbs/";
    private static final String CHECK_OF_A_BUILD = "'postgres_version':17,'postgres_build':'17-icu','check':true";
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeNodes NODES = (FakeNodes) SERVICES.nodes();
    private static final FakeDatabaseActors DATABASES = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT, withDefault("18"));
    private static final DatabaseOperations OPERATIONS = operations(TestApi.SETTINGS.requestTimeout());

    private static DatabaseOperations operations(Duration requestTimeout) {
        return new OperationWiring(
                        SERVICES.catalog(),
                        DATABASES,
                        DATABASES,
                        SERVICES.secrets(),
                        new GroupPlacement(
                                SERVICES.catalog().groups(), SERVICES.health().groups()),
                        new ClosedDatabases(),
                        RoleListener.all(API.kit().system()),
                        NODES::membersWithout,
                        () -> true,
                        TestApi.SETTINGS::initialValue,
                        KeptLimit.from(ConfigFactory.defaultReference()),
                        requestTimeout,
                        new SilentGateways(),
                        new OfferedVersions(PostgresMajor.V18, NODES::builds, List.of()))
                .operations();
    }

    private static final class ClosedDatabases implements OwnerSessions {
        @Override
        public <T> CompletableFuture<T> run(
                Tenant tenant, String database, Optional<InetAddress> client, Work<T> work) {
            return CompletableFuture.failedFuture(new SQLException("it is closed"));
        }
    }

    private static ApiSettings withDefault(String version) {
        return ApiSettings.from(
                ConfigFactory.parseMap(Map.of(OfferedVersions.SETTING, version))
                        .withFallback(ConfigFactory.defaultReference()),
                "127.0.0.1",
                0);
    }

    private static NodeBuilds node(String name, String... builds) {
        return new NodeBuilds(
                name,
                true,
                Stream.of(builds)
                        .map(build -> new NodeBuilds.Build(build, Set.of("plpgsql"), List.of()))
                        .toList());
    }

    @BeforeAll
    static void createTenant() {
        API.post("/v2/tenants", "{\"name\":\"acme\"}");
        send(201, "PUT", "old", "{'postgres_version':17}");
    }

    @BeforeEach
    void installBothVersions() {
        DATABASES.trials.clear();
        NODES.builds = List.of(node("db1", "18-new", "18-icu", "17-icu"), node("db2", "18-icu", "17-icu"));
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** The body has apostrophes for quotation marks. */
    private static TestApi.Answer send(int status, String method, String path, String body) {
        TestApi.Answer answer = API.send(method, DBS + path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), body + " " + answer.body());
        return answer;
    }

    private static void assertRefused(int status, String method, String path, String body, String words) {
        String message = send(status, method, path, body).text("message");
        assertTrue(message.contains(words), message);
    }

    private static Optional<String> buildOfNew(String name, String body) {
        return DATABASES.spec(send(201, "PUT", name, body).text("id")).build();
    }

    @Test
    void givenAMissingBuild_thenNothingIsStored() {
        NODES.builds = List.of(node("db1", "18-icu"), node("db2", "17-icu"));
        assertRefused(409, "PUT", "first", "{}", "on db2: the operator must run 'spg99 postgres add --version 18'");
        assertEquals(
                "[17]",
                API.get("/v2/database-settings")
                        .json()
                        .path("postgres_versions")
                        .toString());

        installBothVersions();
        assertEquals(
                18,
                send(201, "PUT", "first", "{}").json().path("postgres_version").intValue());
    }

    @Test
    void aNewDatabaseGetsABuildThatAllNodesHave() {
        assertEquals(Optional.of("18-icu"), buildOfNew("text", "{'postgres_version':'18'}"));
        assertEquals(Optional.of("17-icu"), buildOfNew("named", "{'postgres_build':'17-icu'}"));
        assertEquals(Optional.empty(), buildOfNew("plain", "{'postgres_version':17}"));
        assertEquals("18", API.get("/v2/database-settings").text("postgres_version"));
        assertRefused(409, "PUT", "bad", "{'postgres_build':'18-new'}", "not installed on db2");
        assertRefused(400, "PUT", "bad", "{'postgres_version':18.6}", "must be 17 or 18");
        assertRefused(400, "PUT", "bad", "{'postgres_version':17,'postgres_build':'18-icu'}", "only one");
        assertThrows(IllegalArgumentException.class, () -> withDefault("16"));
    }

    @Test
    void noChangeOfSettingsChangesTheVersion() {
        String id = send(201, "PUT", "kept", "{}").text("id");
        send(200, "PUT", "old", "{}");
        send(200, "PATCH", "kept", "{'postgres_version':18}");
        assertRefused(409, "PUT", "old", "{'postgres_version':18}", "'spg99 db upgrade acme/old --to 18'");
        assertRefused(409, "PATCH", "old", "{'postgres_build':'18-icu'}", "'spg99 db upgrade acme/old --to 18'");
        assertRefused(409, "PATCH", "kept", "{'postgres_build':'bundled'}", "spg99 db restore");
        assertFalse(DATABASES.restored.containsKey(id));
    }

    @Test
    void aBranchKeepsTheVersionOfItsSourceOrRaisesIt() {
        assertEquals(Optional.empty(), buildOfNew("copy", "{'from':{'database':'old'}}"));
        assertEquals(Optional.of("18-icu"), buildOfNew("trial", "{'from':{'database':'old'},'postgres_version':18}"));
        assertRefused(409, "PUT", "bad", "{'from':{'database':'trial'},'postgres_version':17}", "a lower version");
    }

    @Test
    void aStatementFollowsItsTemplateOrElseItsSession() {
        String id = send(201, "PUT", "app", "{'postgres_version':17}").text("id");
        SiblingRows.Entry app = get(SERVICES.catalog().siblings().withId(id)).orElseThrow();
        Caller session = new Caller.Session(
                app, app.spec().roleName(), true, "request", false, new CountingAudit(), shared -> {});
        send(201, "PUT", "model", "{'sql_managed':true}");

        assertEquals(17, versionOfNew(session, "test", NewDatabase.Template.PLAIN));
        assertEquals(
                18,
                versionOfNew(
                        session,
                        "clone",
                        new NewDatabase.Template(Optional.of("model"), Optional.empty(), false, true)));
    }

    @Test
    void aCheckListsAllObstaclesAndWhatItCouldNotCheck_andTheUpgradeIsRefusedForTheSame() {
        NODES.builds = List.of(node("db1", "18-icu"));

        DatabaseOperations.Upgrade upgrade = new DatabaseOperations.Upgrade(
                new DatabaseTarget("acme", "old"),
                new PostgresChoice(Optional.of(PostgresMajor.V18), Optional.empty()),
                Optional.empty(),
                false);

        List<String> obstacles = get(OPERATIONS.check(root(), upgrade)).obstacles();

        for (String words : List.of(
                "programs of PostgreSQL 17 that db1 lacks",
                "the contents of the database could not be checked: it is closed")) {
            assertTrue(obstacles.toString().contains(words), obstacles::toString);
        }
        Refused refused =
                Refused.from(assertThrows(CompletionException.class, () -> get(OPERATIONS.upgrade(root(), upgrade))));
        assertEquals(Map.of("obstacles", obstacles), refused.details());
        assertEquals(Map.of(), DATABASES.restored);
    }

    @Test
    void aTrialThatOutlastsItsRequestIsContinuedWithItsId() {
        DatabaseOperations.Upgrade change = new DatabaseOperations.Upgrade(
                new DatabaseTarget("acme", "old"),
                new PostgresChoice(Optional.of(PostgresMajor.V17), Optional.of("17-icu")),
                Optional.empty(),
                false);
        String id = get(operations(Duration.ZERO).check(root(), change, Optional.empty()))
                .trialId()
                .orElseThrow();
        String again = "{" + CHECK_OF_A_BUILD + ",'trial_id':'" + id + "'}";

        DATABASES.trials.put(
                id, new HistoryReply.Tried(true, List.of(new BuildEffect("rebuilt_index", "words", "It is rebuilt."))));

        TestApi.Answer passed = send(200, "POST", "old/upgrade", again);
        assertEquals("passed", passed.text("trial"));
        assertEquals("[]", passed.json().path("losses").toString(), "an earlier client would need --yes");
        assertEquals(List.of("words"), passed.json().path("affected").findValuesAsText("name"));
        assertEquals(Set.of(id), DATABASES.trials.keySet());
        DATABASES.trials.clear();
        assertEquals("failed", send(200, "POST", "old/upgrade", again).text("trial"));
        assertEquals(Map.of(), DATABASES.trials);
    }

    @Test
    void aCheckWithoutATrialIsThatOfThePreviousRelease() {
        send(200, "POST", "old/upgrade", "{'postgres_version':17,'check':true,'trial':false}");
        assertRefused(409, "POST", "old/upgrade", "{" + CHECK_OF_A_BUILD + ",'trial':false}", "changes its build");
        assertRefused(400, "POST", "old/upgrade", "{'postgres_version':18,'trial':false}", "always makes its trial");
        assertEquals(Map.of(), DATABASES.trials);
    }

    @Test
    void aMaxPauseMustBeADuration_ofAnUpgradeOrAChangeOfBuild() {
        for (String limit : List.of("0", "'2d'", "'soon'")) {
            assertRefused(400, "POST", "old/upgrade", "{'postgres_version':18,'max_pause':" + limit + "}", "1s to 1d");
        }
        assertRefused(400, "PATCH", "old", "{'max_pause':'5s'}", "limits a change of build");
    }

    @Test
    void aChangeOfBuildDropsSlotsOnlyIfItsRequestAcceptsThat() {
        String id = send(201, "PUT", "source", "{'postgres_version':17}").text("id");
        DATABASES.slots.put(id, "warehouse");

        for (String method : List.of("PATCH", "PUT")) {
            assertRefused(409, method, "source", "{'postgres_build':'17-other'}", "slots (warehouse)");
        }
        assertRefused(400, "PATCH", "source", "{'drop_slots':true}", "belongs to a change of build");
        assertEquals(Map.of(), DATABASES.restored);

        send(200, "PATCH", "source", "{'postgres_build':'17-other','drop_slots':true}");
        assertTrue(DATABASES.restored.keySet().remove(id));
    }

    @Test
    void anUpgradeToTheSameVersionChangesNothing_andNeedsTheRightsOfAMove() {
        assertTrue(send(200, "POST", "old/upgrade", "{'postgres_version':17}")
                .text("message")
                .endsWith("already"));
        assertRefused(400, "POST", "old/upgrade", "{}", "is missing");
        for (String permission : List.of("can_scale", "can_delete")) {
            TestApi.Answer key = API.post(
                    "/v2/keys",
                    "{\"name\":\"%1$s\",\"scope\":\"account\",\"permissions\":[\"%1$s\"]}".formatted(permission));
            assertEquals(
                    403,
                    API.with(key.text("secret"))
                            .post(DBS + "old/upgrade", "{\"postgres_version\":17}")
                            .status());
        }
    }

    private static int versionOfNew(Caller caller, String name, NewDatabase.Contents contents) {
        NewDatabase request =
                new NewDatabase(new DatabaseTarget("acme", name), Map.of(), Optional.empty(), contents, false);
        return get(OPERATIONS.create(caller, request)).applied().view().postgresVersion();
    }

    private static Caller root() {
        return new Caller.Key(
                get(SERVICES.catalog().apiKeys().find(ROOT)).orElseThrow(), Optional.empty(), new CountingAudit());
    }

    private static final class SilentGateways implements DatabaseClients {
        @Override
        public CompletionStage<List<ConnectedClient>> of(DatabaseSpec database) {
            return CompletableFuture.failedStage(DatabaseClients.unanswered());
        }

        @Override
        public CompletionStage<Void> end(ConnectedClient client) {
            return CompletableFuture.failedStage(DatabaseClients.unanswered());
        }
    }
}
