package io.spg99.server.settings;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import com.typesafe.config.ConfigFactory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** An unknown name stops a node's start, so an upgrade needs every name that the manual of 0.6.0 shows. */
class EarlierSettingsTest {

    private static final Path FILE = Path.of("src/test/resources/golden/settings-0.6.0.conf");

    @Test
    void aNodeAcceptsEachSetting() {
        assertDoesNotThrow(() -> SettingsFile.readNode(FILE));
    }

    @Test
    void aNodeAcceptsEachVariable() throws IOException {
        for (MatchResult name : find("SPG99_\\w+")) {
            assertDoesNotThrow(
                    () -> EnvironmentVariables.check(Map.of(name.group(), "x"), ConfigFactory.empty(), () -> ""));
        }
    }

    @Test
    void eachVariableGivesTheSameSettingItsValue() throws IOException {
        Map<String, String> variables = SettingsManual.variables();
        for (MatchResult line : find("(?m)^(\\S+) = .* # (\\w+)$")) {
            assertEquals(line.group(2), variables.get(line.group(1)), line.group(1));
        }
    }

    private static List<MatchResult> find(String pattern) throws IOException {
        List<MatchResult> found = Pattern.compile(pattern)
                .matcher(Files.readString(FILE))
                .results()
                .toList();
        assertFalse(found.isEmpty(), pattern);
        return found;
    }
}
