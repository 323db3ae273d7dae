package io.spg99.storage.postgres;

import static io.spg99.testing.rules.Limits.HANG;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The C libraries declare PostgreSQL's structures by hand. A wrong offset would corrupt memory without an error. */
class DeclarationsTest {

    private static final Path HEADER = Path.of("src/main/c/spg99_postgres.h").toAbsolutePath();
    private static final Path CHECK =
            Path.of("src/test/c/check-declarations.sh").toAbsolutePath();

    private static final String FIND_HEADERS = """
            command -v cc >/dev/null && pg_config --version | grep -q '^PostgreSQL 17' && pg_config --includedir-server
            exit 0
            """;

    private static String serverHeaders;

    @BeforeAll
    static void findHeaders() throws IOException {
        serverHeaders = shell("-c", FIND_HEADERS).strip();
        assumeTrue(
                Files.exists(Path.of(serverHeaders, "postgres.h")),
                "a C compiler or the server headers of PostgreSQL 17 are not installed: run .ci/install");
    }

    private static String shell(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("/bin/sh"));
        command.addAll(List.of(arguments));
        return Programs.run(command, Map.of("PATH", System.getenv("PATH")), "", HANG);
    }

    @Test
    void givenTheServerHeaders_whenOursIsCompared_thenNothingDiffers() throws IOException {
        String output = shell(CHECK.toString(), serverHeaders, HEADER.toString());
        assertTrue(output.strip().matches("compared [0-9]{3,} facts .*: 0 differ"), output);
    }

    @Test
    void givenAWrongOffset_whenItIsCompared_thenTheFieldIsNamed(@TempDir Path directory) throws IOException {
        String right = Files.readString(HEADER);
        String wrong = right.replace("skipped[324]", "skipped[316]");
        assertNotEquals(right, wrong);
        Path header = Files.writeString(directory.resolve(HEADER.getFileName()), wrong);

        IOException failure =
                assertThrows(IOException.class, () -> shell(CHECK.toString(), serverHeaders, header.toString()));

        assertTrue(
                String.valueOf(failure.getMessage()).contains("offset of Port.user_name: declared=320 PostgreSQL=328"),
                failure.getMessage());
    }
}
