package io.spg99.client.command.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer;
import io.spg99.client.FakeApiServer.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** An import from a source whose locale no new database can have. */
class ImportLocaleTest {

    @Test
    void givenUnicodeFast_thenTheImportNeedsALocale(@TempDir Path directory) throws IOException {
        String dump = Files.writeString(directory.resolve("shop.sql"), """
                        CREATE DATABASE shop WITH LOCALE_PROVIDER = builtin LOCALE = 'C' BUILTIN_LOCALE = 'PG_UNICODE_FAST';
                        """).toString();
        try (FakeApiServer platform = new FakeApiServer()) {
            platform.add("acme");

            Outcome checked = platform.run("db", "import", "acme/shop", "--from", dump, "--check");

            assertEquals(1, checked.exitCode(), checked.err());
            assertTrue(checked.out().contains("The source has the locale PG_UNICODE_FAST"), checked.out());
            Outcome chosen = platform.run("db", "import", "acme/shop", "--from", dump, "--check", "--locale", "und");
            assertEquals(0, chosen.exitCode(), chosen.err());
        }
    }
}
