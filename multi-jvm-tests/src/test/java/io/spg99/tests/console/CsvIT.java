package io.spg99.tests.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** The API's streamed export and import, above all when something fails half-way. */
@ExtendWith(SharedDev.class)
@Slow.Console
class CsvIT {

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** Several pieces of an upload. */
    private static final String ROWS = "1,a row of the file\n".repeat(30_000);

    private static DevProcess dev;
    private static String path;

    @BeforeAll
    static void start(DevProcess shared) {
        dev = shared;
        String databases = "/v2/tenants/" + dev.get("tenant") + "/dbs";
        path = databases + "/csv";
        assertEquals(201, dev.api().post(databases, "{\"name\":\"csv\"}").status());
    }

    private static String json(String query) {
        return JsonNodeFactory.instance.objectNode().put("query", query).toString();
    }

    private static String value(String query) {
        ApiClient.Answer answer = dev.api().post(path + "/sql", json(query));
        assertEquals(200, answer.status(), answer::toString);
        return answer.body().at("/rows/0/v").asText();
    }

    private static HttpRequest export(String query) {
        return export(query, "");
    }

    private static HttpRequest export(String query, String parameters) {
        return HttpRequest.newBuilder(URI.create(dev.get("api_url") + path + "/export" + parameters))
                .header("Authorization", "Bearer " + dev.get("api_key"))
                .POST(HttpRequest.BodyPublishers.ofString(json(query)))
                .build();
    }

    private static void awaitValue(String expected, String query) {
        Awaitility.await(query).atMost(WaitLimits.HANG).until(() -> value(query).equals(expected));
    }

    @Test
    void givenTextThatLooksLikeAFormula_whenExportedWithoutOptions_thenItIsUnchanged() throws Exception {
        assertEquals(
                "phone,@handle\r\n+49 30,'=ada\r\n",
                HTTP.send(export("SELECT '+49 30' phone, $$'=ada$$ \"@handle\""), HttpResponse.BodyHandlers.ofString())
                        .body());
    }

    @Test
    void givenAStoredSettingThatRoundsFloats_whenExported_thenNoDigitIsLost() throws Exception {
        value("ALTER DATABASE csv SET extra_float_digits = 0");
        assertEquals(
                "v\r\n0.30000000000000004\r\n",
                HTTP.send(export("SELECT 0.1::float8 + 0.2::float8 v"), HttpResponse.BodyHandlers.ofString())
                        .body());
    }

    @Test
    void givenALineThatWouldEndCopy_whenImported_thenItAndTheLaterLinesAreRows() {
        ApiClient.Answer answer =
                dev.api().post(path + "/import?table=marked&create=text", "v\na\n\\.\n\"b\n\\.\n\"\n\\c\n\nd\n\\.\n");
        assertEquals(7, answer.body().path("rowCount").asInt(), answer::toString);
        assertEquals(
                "a|\\.|b\n\\.\n|\\c|null|d|\\.",
                value("SELECT string_agg(coalesce(v, 'null'), '|' ORDER BY ctid) v FROM marked"));
    }

    @Test
    void givenAQuery_whenExported_thenTheFileIsWholeOrTheResponseFails() throws Exception {
        assertEquals(
                "a,b,c,'=d\r\n,\"\",-1.50,\"'=1,\"\"2\"\"\"\r\n",
                HTTP.send(
                                export("SELECT NULL a, '' b, -1.50 c, '=1,\"2\"' \"=d\"", "?exact=false"),
                                HttpResponse.BodyHandlers.ofString())
                        .body());
        assertEquals(
                "25006",
                dev.api()
                        .post(path + "/export", json("CREATE TABLE exported ()"))
                        .body()
                        .path("code")
                        .asText());
        assertEquals(
                413,
                dev.api()
                        .post(path + "/export", json("SELECT repeat('x', 11000000)"))
                        .status());
        assertThrows(
                IOException.class,
                () -> HTTP.send(
                        export("SELECT n, 1 / (n - 50000) FROM generate_series(1, 50000) n"),
                        HttpResponse.BodyHandlers.ofString()));
    }

    @Test
    void givenAnEndlessExport_whenItsClientStopsReading_thenTheDatabaseWaitsAndEndsWithTheClient() throws Exception {
        String endless = "SELECT generate_series(1, 1e15::bigint), repeat('x', 1000)";
        String sessions =
                "SELECT count(*) v FROM pg_stat_activity WHERE state = 'active' AND query = $$" + endless + "$$";
        try (InputStream file = HTTP.send(export(endless), HttpResponse.BodyHandlers.ofInputStream())
                .body()) {
            assertEquals(100_000, file.readNBytes(100_000).length);
            awaitValue("1", sessions + " AND wait_event = 'ClientWrite'");
        }
        awaitValue("0", sessions);
    }

    @Test
    void givenAFileWithABadRow_whenImportedAsANewTable_thenNotEvenTheTableRemains() {
        String url = path + "/import?table=a%22b&create=bigint,text";
        ApiClient.Answer refused = dev.api().post(url, "n,note\n" + ROWS + "x,y\n" + ROWS);
        assertTrue(refused.body().path("where").asText().contains("line 30002, column n"), refused::toString);
        assertEquals(
                30_000,
                dev.api()
                        .post(url, "\uFEFFn,note\n" + ROWS)
                        .body()
                        .path("rowCount")
                        .asInt());
        assertEquals("30000", value("SELECT sum(n) v FROM \"a\"\"b\""));

        assertEquals(
                "42P01",
                dev.api()
                        .post(path + "/import?table=none", "n,note\n" + ROWS)
                        .body()
                        .path("code")
                        .asText());
        for (String query : new String[] {"", "?table=t&create=text", "?table=t&create=text,int);--"}) {
            assertEquals(
                    "BadRequest",
                    dev.api()
                            .post(path + "/import" + query, "n,note\n" + ROWS)
                            .body()
                            .path("error")
                            .asText());
        }
        assertEquals(
                "BadRequest",
                dev.api()
                        .post(path + "/import?table=t", "")
                        .body()
                        .path("error")
                        .asText());
    }

    @Test
    void givenAnUploadThatBreaksOff_whenRowsHaveArrived_thenNoneIsCommitted() throws IOException {
        value("CREATE TABLE broken (n int, note text)");
        URI api = URI.create(dev.get("api_url"));
        try (Socket socket = new Socket(api.getHost(), api.getPort())) {
            String request = "POST " + path + "/import?table=broken HTTP/1.1\r\nHost: " + api.getAuthority()
                    + "\r\nAuthorization: Bearer " + dev.get("api_key") + "\r\nContent-Length: 9000000\r\n\r\n";
            socket.getOutputStream().write((request + "n,note\n" + ROWS).getBytes(StandardCharsets.UTF_8));
            awaitValue("1", "SELECT count(*) v FROM pg_stat_progress_copy WHERE tuples_processed > 0");
        }
        awaitValue("0", "SELECT count(*) v FROM pg_locks WHERE relation = 'broken'::regclass");
        assertEquals("0", value("SELECT count(*) v FROM broken"));
    }
}
