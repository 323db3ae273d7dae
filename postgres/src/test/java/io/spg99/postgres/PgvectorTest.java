package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class PgvectorTest {

    @ParameterizedTest
    @CsvSource({
        "0.7.4, true, true",
        "0.8.1, true, true",
        "0.8.2, false, true",
        "0.8.3, false, true",
        "0.8.4, false, false",
        "0.8.10, false, false",
        "0.10.0, false, false",
        "1.0, false, false",
        "unknown, true, true"
    })
    void givenAVersion_thenItsFaultsAreNamed(String version, boolean builds, boolean vacuum, @TempDir Path directory)
            throws IOException {
        Path control = Files.writeString(
                directory.resolve("vector.control"), "comment = 'version 9.9'\ndefault_version = '" + version + "'\n");

        String faults = Pgvector.faultsOf(Pgvector.versionIn(control)).orElse("");

        assertEquals(builds, faults.contains("without parallel workers"), faults);
        assertEquals(vacuum, faults.contains("VACUUM"), faults);
    }
}
