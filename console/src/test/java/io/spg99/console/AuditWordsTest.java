package io.spg99.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

class AuditWordsTest {

    private static final Path API = Path.of("../control/src/main/resources/io/spg99/control/openapi/openapi.json");

    private static final Pattern CHANGE =
            Pattern.compile("\"(?:post|put|patch|delete)\": \\{\\s*\"operationId\": \"(\\w+)\"");

    @Test
    void everyRecordedChangeOfTheApiHasAText() throws IOException {
        String words = Files.readString(ConsoleSourcesTest.SOURCES.resolve("audit/words-audit.js"));
        List<String> actions = CHANGE.matcher(Files.readString(API))
                .results()
                .map(found -> found.group(1))
                .toList();
        assertTrue(actions.size() > 50, actions::toString);
        // The audit log leaves out SQL with a database's password.
        assertEquals(
                List.of("runSqlAsUser"),
                actions.stream()
                        .filter(action -> !words.contains("audit_" + action + ":"))
                        .toList());
    }

    /** The API's document does not list the Console's own routes. */
    @Test
    void everyRecordedActionOfASessionHasAText() throws IOException {
        String words = Files.readString(ConsoleSourcesTest.SOURCES.resolve("audit/words-audit.js"));
        for (String action : List.of("logIn", "logOut", "signIn", "confirmLogin")) {
            assertTrue(words.contains("audit_" + action + ":"), action);
        }
    }
}
