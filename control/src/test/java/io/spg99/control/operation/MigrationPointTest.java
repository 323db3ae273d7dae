package io.spg99.control.operation;

import static io.spg99.testrules.Waits.get;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.database.SiblingRows;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.http.ApiSettings;
import io.spg99.control.rule.BranchSource;
import io.spg99.control.rule.Caller;
import io.spg99.control.rule.DatabaseTarget;
import io.spg99.control.rule.Refused;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.CountingAudit;
import io.spg99.control.wiring.FakeDatabaseActors;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestServices;
import io.spg99.lifecycle.model.Moment;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** No copy of a database lacks a commit because {@code spg99 each} has a restore point there. */
class MigrationPointTest {

    private static final String DBS = "/v2/tenants/acme/dbs/";
    private static final Instant POINT = FakeDatabaseActors.EARLIEST.plusSeconds(60);
    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final FakeDatabaseActors DATABASES = (FakeDatabaseActors) SERVICES.databases();
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);

    @BeforeAll
    static void createTenant() {
        API.post("/v2/tenants", "{\"name\":\"acme\"}");
    }

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** Returns the ID of a new database that has the point. */
    private static String migrating(String name, Instant lastCommit) {
        String id = API.send("PUT", DBS + name, "{\"sql_managed\":true}").text("id");
        DATABASES.migrationPoints.put(id, POINT);
        DATABASES.lastCommits.put(id, lastCommit);
        return id;
    }

    private static TestApi.Answer branch(String name, String from) {
        TestApi.Answer answer = API.send("PUT", DBS + name, ("{'from':{" + from + "}}").replace('\'', '"'));
        assertEquals(201, answer.status(), answer::body);
        return answer;
    }

    @Test
    void afterACommitABranchAndATemplatesCopyAreRefused_unlessTheyNameAMoment() {
        String id = migrating("shop", POINT.plusSeconds(1));
        SiblingRows.Entry shop = get(SERVICES.catalog().siblings().withId(id)).orElseThrow();
        Caller session = new Caller.Session(
                shop, shop.spec().roleName(), true, "request", false, new CountingAudit(), shared -> {});
        Caller key = new Caller.Key(
                get(SERVICES.catalog().apiKeys().find(ROOT)).orElseThrow(), Optional.empty(), new CountingAudit());

        assertRefused(
                key,
                new NewDatabase.Branch(
                        new BranchSource(Optional.of("shop"), Moment.NOW, false, Optional.empty(), false)));
        assertRefused(session, new NewDatabase.Template(Optional.of("shop"), Optional.empty(), false, true));

        branch("present", "'database':'shop','at':'now'");
        branch("before", "'database':'shop','at':'spg99_each'");
    }

    private static void assertRefused(Caller caller, NewDatabase.Contents contents) {
        Config config = ConfigFactory.parseString("spg99.lifecycle.request-timeout = 1ms")
                .withFallback(API.kit().system().settings().config());
        DatabaseOperations impatient = API.operations(SERVICES, ApiSettings.from(config, "127.0.0.1", 0));
        NewDatabase request =
                new NewDatabase(new DatabaseTarget("acme", "copy"), Map.of(), Optional.empty(), contents, false);

        Refused refused =
                Refused.from(assertThrows(CompletionException.class, () -> get(impatient.create(caller, request))));

        assertEquals(Refused.Kind.UNAVAILABLE, refused.kind());
        assertTrue(
                String.valueOf(refused.getMessage()).contains("'spg99 point delete acme/shop spg99_each'"),
                refused::toString);
        assertEquals(404, API.get(DBS + "copy").status());
    }

    @Test
    void aBranchWaitsForTheEndOfTheRun_andThenHasThePresent() {
        String id = migrating("template", POINT.plusSeconds(1));
        CompletableFuture<TestApi.Answer> waiting = CompletableFuture.supplyAsync(
                () -> branch("customer", "'database':'template'"), Thread::startVirtualThread);
        branch("meanwhile", "'database':'template','at':'now'");

        Instant end = Instant.now();
        DATABASES.migrationPoints.remove(id);

        assertTrue(Instant.parse(waiting.join().text("branched_at")).isAfter(end));
    }

    @Test
    void withoutACommitSinceThePoint_aBranchIsMadeAtOnceAndShowsThePointsTime() {
        migrating("idle", POINT.minusSeconds(1));

        assertEquals(POINT.toString(), branch("of_idle", "'database':'idle'").text("branched_at"));
    }
}
