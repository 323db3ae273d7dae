package io.spg99.postgres;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The C libraries declare PostgreSQL's structures by hand. A wrong offset would corrupt memory without an error. */
@Slow.Storage
class DeclarationsTest {

    private static final Path HEADERS = Path.of("src/main/c").toAbsolutePath();
    private static final Path CHECK =
            Path.of("src/test/c/check-declarations.sh").toAbsolutePath();

    private static final String FIND_HEADERS = """
            command -v cc >/dev/null || exit 0
            for program in "$2/postgres-$1/bin/pg_config" pg_config; do
                "$program" --version 2>/dev/null | grep -q "^PostgreSQL $1" && exec "$program" --includedir-server
            done
            exit 0
            """;

    private static String serverHeaders(int version) throws IOException {
        String tools = System.getProperty("spg99.tools", System.getenv("HOME") + "/.cache/spg99-tests");
        String output = shell("-c", FIND_HEADERS, "sh", String.valueOf(version), tools);
        assumeTrue(
                Files.exists(Path.of(output.strip(), "postgres.h")),
                "a C compiler or the server headers of PostgreSQL " + version + " are not installed: run .ci/install");
        return output.strip();
    }

    private static String shell(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("/bin/sh"));
        command.addAll(List.of(arguments));
        return Programs.run(command, Map.of("PATH", System.getenv("PATH")), "", HANG);
    }

    @ParameterizedTest
    @ValueSource(ints = {17, 18})
    void givenTheServerHeaders_whenOursIsCompared_thenNothingDiffers(int version) throws IOException {
        String output = shell(CHECK.toString(), serverHeaders(version));
        assertTrue(output.strip().matches("compared [0-9]{3,} facts .*: 0 differ"), output);
    }

    @Test
    void givenAWrongOffset_whenItIsCompared_thenTheFieldIsNamed(@TempDir Path directory) throws IOException {
        String serverHeaders = serverHeaders(17);
        String right = Files.readString(HEADERS.resolve("spg99_postgres_17.h"));
        String wrong = right.replace("skipped[324]", "skipped[316]");
        assertNotEquals(right, wrong);
        Files.writeString(directory.resolve("spg99_postgres_17.h"), wrong);
        Files.copy(HEADERS.resolve("spg99_postgres.h"), directory.resolve("spg99_postgres.h"));

        IOException failure =
                assertThrows(IOException.class, () -> shell(CHECK.toString(), serverHeaders, directory.toString()));

        assertTrue(
                failure.toString().contains("offset of struct Port.user_name: declared=320 PostgreSQL=328"),
                failure.getMessage());
    }
}
