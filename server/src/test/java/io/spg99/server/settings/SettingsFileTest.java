package io.spg99.server.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import com.typesafe.config.Config;
import io.spg99.base.input.UserError;
import io.spg99.lifecycle.database.DeletionPolicy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SettingsFileTest {

    private static final Path MANUAL = Path.of("..", "docs", "reference", "settings.md");

    /** The text before this marker is edited directly. This test generates the text after it. */
    private static final String BEGIN =
            "<!-- SettingsFileTest generates the rest of this page from the comments in the .conf files. -->\n\n";

    @TempDir
    private Path directory;

    private Path file(String text) throws IOException {
        return Files.writeString(directory.resolve("spg99.conf"), text);
    }

    private void assertRefused(String text, String... hints) throws IOException {
        Path file = file(text);
        String message = String.valueOf(
                assertThrows(UserError.class, () -> SettingsFile.read(file)).getMessage());
        for (String hint : hints) {
            assertTrue(message.contains(hint), message);
        }
        assertEquals(1, message.lines().count(), message);
    }

    @Test
    void theManualHasEachSettingWithItsDefault() throws IOException {
        String manual = Files.readString(MANUAL);
        int begin = manual.indexOf(BEGIN) + BEGIN.length();
        String right = manual.substring(0, begin) + SettingsManual.tables().stripTrailing() + "\n";
        if (!manual.equals(right)) {
            Path made = Path.of("target", "settings.md");
            Files.writeString(made, right);
            fail("docs/reference/settings.md is out of date: replace it with " + made.toAbsolutePath());
        }
    }

    @Test
    void givenAFile_whenANodeStarts_thenItsSettingsReplaceDefaultsAndTheOthersStay() throws IOException {
        Config settings = SettingsFile.read(file("""
                spg99 {
                  gateway { login-timeout = 3s, pool.size = 7 }
                  safekeeper.max-wal = 40MiB
                }
                spg99.object-storage.kind = s3
                spg99.lifecycle.keep-deleted = 2 weeks
                """));
        Config all = SettingsFile.withDefaults(settings);
        assertEquals(Duration.ofSeconds(3), all.getDuration("spg99.gateway.login-timeout"));
        assertEquals(7, all.getInt("spg99.gateway.pool.size"));
        assertEquals(Duration.ofDays(14), DeletionPolicy.configuredPeriod(all));
        assertEquals(40L << 20, all.getBytes("spg99.safekeeper.max-wal"));
        assertEquals("s3", all.getString("spg99.object-storage.kind"));
        assertEquals(Duration.ofSeconds(30), all.getDuration("spg99.gateway.wake-timeout"));
    }

    @Test
    void givenAMistake_whenRead_thenOneLineSaysWhereAndWhatWasMeant() throws IOException {
        assertRefused(
                "spg99.gateway.wake-timeout = 9s\nspg99.gateway.login-timeuot = 3s",
                "line 2",
                "spg99.gateway.login-timeuot is not a setting",
                "spg99.gateway.login-timeout?");
        assertRefused("spg99.gateway.login-timeout = soon", "line 1", "must be a duration", "soon");
        assertRefused("spg99.compute.recovery-bound = 30", "line 1", "at least 1s and have a unit");
        assertRefused("spg99.compute.recovery-bound = -5s", "line 1", "at least 1s");
        assertRefused("spg99.safekeeper.max-wal = much", "line 1", "must be a size", "much");
        assertRefused("spg99.gateway.pool.size = many", "line 1", "must be a number", "many");
        assertRefused("spg99.lifecycle.keep-deleted = 1M", "keep-deleted", "'1 month' or '1 minute'");
        assertRefused("spg99.lifecycle.max-kept-bytes = 100kB", "max-kept-bytes", "from 1MB");
        assertRefused("spg99.gateway.port = 5432", "line 1", "--gateway-port");
        assertRefused("spg99 {\n  gateway {\n", "spg99.conf: 3");
        UserError missing = assertThrows(UserError.class, () -> SettingsFile.read(directory.resolve("no.conf")));
        assertTrue(String.valueOf(missing.getMessage()).contains("no such file"));
    }
}
