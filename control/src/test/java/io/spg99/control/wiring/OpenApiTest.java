package io.spg99.control.wiring;

import static io.spg99.control.wiring.HttpFixtures.apiSettings;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.BooleanNode;
import io.spg99.control.http.Route;
import io.spg99.control.openapi.OpenApi;
import io.spg99.lifecycle.model.ApiJson;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.Test;

/** openapi.json says what the routes say: the same paths, methods, parameters, body fields and open doors. */
class OpenApiTest {

    private static final JsonNode DOCUMENT = read();

    private static JsonNode read() {
        try {
            return ApiJson.MAPPER.readTree(OpenApi.DOCUMENT.toArray());
        } catch (IOException e) {
            throw new IllegalStateException(e);
        }
    }

    private static JsonNode resolve(JsonNode node) {
        JsonNode target =
                node.has("$ref") ? DOCUMENT.at(node.get("$ref").asText().substring(1)) : node;
        assertFalse(target.isMissingNode(), () -> "reference to nothing: " + node);
        return target;
    }

    private static Set<String> names(JsonNode operation, String in) {
        Set<String> names = new TreeSet<>();
        for (JsonNode parameter : operation.path("parameters")) {
            if (resolve(parameter).path("in").asText().equals(in)) {
                names.add(resolve(parameter).path("name").asText());
            }
        }
        return names;
    }

    @Test
    void describeSaysWhatAStartDoesToUnloggedTables() {
        String description = DOCUMENT.at("/paths/~1v2~1tenants~1{tenant}~1dbs~1{database}/get/description")
                .asText();
        assertTrue(description.contains("empties unlogged tables"), description);
    }

    @Test
    void everyRouteIsDescribedAndNothingElse() {
        Map<String, String> served = new TreeMap<>();
        Map<String, String> described = new TreeMap<>();
        ControlApi services = TestServices.with("spg99_key", TreeMap::new);
        services.catalog().close();
        ActorTestKit kit = ActorTestKit.create();
        List<Route> routes = new ApiWiring(
                        kit.system(), apiSettings("127.0.0.1", 0, true, Duration.ofMinutes(5), HANG), services)
                .describedRoutes();
        kit.shutdownTestKit();
        for (Route route : routes) {
            Set<String> body = new TreeSet<>(route.body().orElse(List.of()));
            served.put(
                    route.method().value() + " " + route.pattern(),
                    "open=" + (route.access() == Route.Access.OPEN) + " query=" + new TreeSet<>(route.query())
                            + " body=" + body);
        }
        DOCUMENT.get("paths")
                .properties()
                .forEach(path -> path.getValue()
                        .properties()
                        .forEach(operation -> described.put(
                                operation.getKey().toUpperCase(Locale.ROOT) + " " + path.getKey(),
                                describe(operation.getValue()))));
        assertEquals(served, described);
    }

    private static String describe(JsonNode operation) {
        Set<String> body = new TreeSet<>();
        JsonNode schema = operation.at("/requestBody/content/application~1json/schema");
        if (!schema.isMissingNode()) {
            resolve(schema).path("properties").fieldNames().forEachRemaining(body::add);
        }
        boolean open = operation.has("security") && operation.get("security").isEmpty();
        return "open=" + open + " query=" + names(operation, "query") + " body=" + body;
    }

    @Test
    void everyReferenceLeadsSomewhereAndEveryPathParameterIsDeclared() {
        DOCUMENT.findValues("$ref")
                .forEach(reference -> assertFalse(
                        DOCUMENT.at(reference.asText().substring(1)).isMissingNode(),
                        () -> "reference to nothing: " + reference));
        DOCUMENT.get("paths")
                .properties()
                .forEach(path -> path.getValue().forEach(operation -> {
                    Set<String> inPath = new TreeSet<>();
                    for (String part : path.getKey().split("/", -1)) {
                        if (part.startsWith("{")) {
                            inPath.add(part.substring(1, part.length() - 1));
                        }
                    }
                    assertEquals(inPath, names(operation, "path"), path.getKey());
                }));
    }

    /**
     * A client that is older than the server must not stumble over what it does not know. What a request may have is said by
     * {@code unevaluatedProperties}: openapi-generator takes {@code "additionalProperties": false} for its contrary.
     */
    @Test
    void answersMayGetMoreFieldsAndRequestsMayNot() {
        Set<String> requests = new TreeSet<>();
        DOCUMENT.at("/components/schemas").properties().forEach(schema -> {
            JsonNode value = schema.getValue();
            if (value.has("unevaluatedProperties")) {
                requests.add(schema.getKey());
            } else if (value.path("type").asText().equals("object")) {
                assertTrue(value.path("additionalProperties").asBoolean(), schema.getKey());
            }
        });
        assertEquals(
                Set.of(
                        "AdoptTimeline",
                        "ChangeDatabase",
                        "ChangeRestorePoint",
                        "ChangeTenant",
                        "ChoosePlan",
                        "Contact",
                        "CopySource",
                        "CreateDatabase",
                        "CreateKey",
                        "CreateNodeToken",
                        "CreateRestorePoint",
                        "CreateSqlLogin",
                        "CreateTenant",
                        "GrantRequest",
                        "JoinNode",
                        "ReportImport",
                        "RequireScript",
                        "RestoreDatabase",
                        "UpgradeDatabase",
                        "RestoreTable",
                        "SignIn",
                        "RotateCa",
                        "RotateMasterKey"),
                requests);
        assertFalse(DOCUMENT.findValues("additionalProperties").contains(BooleanNode.FALSE));
    }

    /** What somebody did is told in the Console's words. */
    @Test
    void theConsoleHasWordsForEachOperationThatIsLogged() throws IOException {
        String words = consoleFile("ui/words-en.js") + consoleFile("activity/words-activity.js");
        // Those of statements are not logged, nor is who joins or signs in with a token instead of a key.
        // A sleep has an event of its own.
        Set<String> unlogged = Set.of(
                "runSql", "runSqlAsUser", "exportCsv", "importCsv", "joinNode", "signIn", "sleepDatabaseIfUnused");
        DOCUMENT.get("paths")
                .forEach(path -> path.properties().stream()
                        .filter(operation -> !operation.getKey().equals("get"))
                        .map(operation ->
                                operation.getValue().path("operationId").asText())
                        .filter(name -> !unlogged.contains(name))
                        .forEach(name -> assertTrue(words.contains(" o_" + name + ":"), name)));
    }

    private String consoleFile(String name) throws IOException {
        try (InputStream file = Objects.requireNonNull(getClass().getResourceAsStream("/io/spg99/console/" + name))) {
            return new String(file.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
