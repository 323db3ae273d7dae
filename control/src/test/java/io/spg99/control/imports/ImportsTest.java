package io.spg99.control.imports;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.catalog.secret.Secrets;
import io.spg99.control.wiring.ControlApi;
import io.spg99.control.wiring.TestApi;
import io.spg99.control.wiring.TestApi.Answer;
import io.spg99.control.wiring.TestServices;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The mark of an unfinished import. Each test has a tenant of its own, whose database "shop" is being imported. */
class ImportsTest {

    private static final String ROOT = new Secrets(new SecureRandom()).apiKey();
    private static final ControlApi SERVICES = TestServices.with(ROOT, TreeMap::new);
    private static final TestApi API = TestApi.serve(SERVICES, ROOT);
    private static final AtomicInteger TENANTS = new AtomicInteger();

    private final String tenant = "importer" + TENANTS.incrementAndGet();
    private final String dbs = "/v2/tenants/" + tenant + "/dbs";
    private final String user =
            send(201, "POST", "/v2/tenants", "{'name':'" + tenant + "'}").text("pg_user");
    private final String id = send(201, "POST", dbs, "{'name':'shop','import':{'source':'old:5432/shop'}}")
            .text("id");

    @AfterAll
    static void stop() {
        API.close();
        SERVICES.catalog().close();
    }

    /** The body has apostrophes for quotation marks. */
    private static Answer send(int status, String method, String path, String body) {
        Answer answer = API.send(method, path, body.replace('\'', '"'));
        assertEquals(status, answer.status(), answer.body());
        return answer;
    }

    private void report(int expected, String databaseId, String status) {
        send(
                expected,
                "PUT",
                dbs + "/shop/import-status",
                "{'database_id':'%s','status':'%s','error':'why'}".formatted(databaseId, status));
    }

    private boolean admits(String applicationName) {
        return Objects.requireNonNull(SERVICES.catalog()
                        .directory()
                        .find(user, "shop")
                        .toCompletableFuture()
                        .join()
                        .orElseThrow()
                        .databases()
                        .get("shop"))
                .admits(applicationName);
    }

    @Test
    void aMarkedDatabaseIsBeingCreatedInEveryAnswerUntilItsImportIsComplete() {
        send(202, "POST", dbs + "/shop/start", "");
        report(204, id, "following");

        String search = "/v2/dbs?search=" + tenant + "/";
        for (JsonNode database : List.of(
                API.get(dbs + "/shop").json(),
                API.get(dbs + "?state=creating").json().at("/items/0"),
                API.get(search + "&state=creating").json().at("/items/0"))) {
            assertEquals("creating", database.path("state").asText(), database.toString());
            assertEquals("following", database.at("/import/status").asText());
            assertEquals("old:5432/shop", database.at("/import/source").asText());
        }
        assertEquals("{\"creating\":1}", API.get(search).json().path("states").toString());
        assertFalse(admits("psql") || admits("spg99-import-another"));
        assertTrue(admits("spg99-import-" + id));

        report(204, id, "complete");
        report(204, id, "complete");

        assertTrue(API.get(dbs + "/shop").json().get("import").isNull());
        assertEquals(0, API.get(dbs + "?state=creating").json().path("total").asInt());
        assertTrue(admits("psql"));
        report(409, id, "running");
    }

    @Test
    void neitherAFailedImportNorAReplacedOneCanComplete() {
        report(409, "anotherid", "complete");
        report(400, id, "interrupted");
        report(204, id, "failed");

        report(409, id, "complete");
        report(409, id, "running");

        assertEquals("why", API.get(dbs + "/shop").json().at("/import/error").asText());
        assertFalse(admits("psql"));
    }

    @Test
    void aMarkedDatabaseIsNeitherTheSourceNorTheTargetOfACopy() {
        send(201, "POST", dbs, "{'name':'app'}");

        for (Answer refused : List.of(
                send(409, "POST", dbs, "{'name':'copy','from':{'database':'shop'}}"),
                send(409, "POST", dbs + "/app/restore", "{'from':{'database':'shop'}}"),
                send(409, "POST", dbs + "/shop/restore", "{'from':{'database':'app'}}"))) {
            assertTrue(refused.text("message").contains("is unfinished"), refused.body());
        }
        send(400, "POST", dbs, "{'name':'copy','from':{'database':'app'},'import':{'source':'old'}}");
    }

    @ParameterizedTest
    @CsvSource({"running, false, true", "running, true, false", "following, true, true"})
    void theEndOfAnImportTurnsJobsOn_unlessTheSourceMayStillRunThem(String status, boolean hasJobs, boolean on) {
        if (hasJobs) {
            SERVICES.catalog()
                    .forDatabases()
                    .nextJob(id, 2, 1, Optional.of(Instant.now().plusSeconds(3600)))
                    .toCompletableFuture()
                    .join();
        }
        report(204, id, status);
        report(204, id, "complete");
        assertEquals(on, API.get(dbs + "/shop").json().path("jobs").asBoolean());

        send(200, "PATCH", dbs + "/shop", "{'jobs':false}");
        report(204, id, "complete");
        assertFalse(API.get(dbs + "/shop").json().path("jobs").asBoolean(), "a repeated report changes nothing");
    }

    @Test
    void noChangeTurnsJobsOnDuringAnImport_becauseTheSourceStillRunsThem() {
        report(204, id, "following");
        for (String method : List.of("PATCH", "PUT")) {
            Answer refused = send(409, method, dbs + "/shop", "{'jobs':true,'idle_timeout':'1h'}");
            assertTrue(refused.text("message").contains("is unfinished"), refused.body());
        }
        Answer changed = send(200, "PATCH", dbs + "/shop", "{'jobs':false,'idle_timeout':'1h'}");
        assertFalse(changed.json().path("jobs").asBoolean());
    }

    @Test
    void aNewImportRefusesTheSettingJobs_becauseItsEndWouldOverrideIt() {
        send(400, "POST", dbs, "{'name':'other','jobs':false,'import':{'source':'old:5432/shop'}}");
    }
}
