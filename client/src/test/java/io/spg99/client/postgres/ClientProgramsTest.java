package io.spg99.client.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The choice of programs, with scripts in their place. Their versions are newer than any that a machine has. */
class ClientProgramsTest {

    @TempDir
    Path builds;

    private ClientPrograms find(int oldest) {
        return ClientPrograms.find(Map.of("SPG99_POSTGRES_BUILDS", "/nonexistent:" + builds), oldest);
    }

    private void install(String name, int major) throws IOException {
        Path bin = Files.createDirectories(builds.resolve(name).resolve("bin"));
        for (String program : List.of("pg_dump", "pg_restore")) {
            Files.writeString(bin.resolve(program), """
                    #!/bin/sh
                    [ "$1" != --version ] || { echo 'pg_dump (PostgreSQL) %d.1'; exit; }
                    echo 'pg_restore: creating SERVER' >&2
                    echo 'pg_restore: error: could not execute query: ERROR:  no' >&2
                    echo "Command was: CREATE USER MAPPING OPTIONS (password 's3cret')" >&2
                    echo 'pg_restore: error: a worker process died unexpectedly' >&2
                    exit 1
                    """.formatted(major));
            Files.setPosixFilePermissions(bin.resolve(program), PosixFilePermissions.fromString("rwx------"));
        }
    }

    @Test
    void theOldestVersionThatFitsIsChosenAndOtherwiseTheCommandThatHelpsIsNamed() throws IOException {
        install("a", 53);
        install("b", 52);
        install("c", 50);
        install(".unfinished", 60);

        assertEquals(52, find(51).major());
        String message = String.valueOf(
                assertThrows(TransferFailure.class, () -> find(60)).getMessage());
        assertTrue(message.contains("only 53") && message.contains("'spg99 postgres add --version 60'"), message);
    }

    @Test
    void aFailureHasTheFirstErrorWithoutPasswords() throws IOException {
        install("a", 50);

        assertEquals(
                "pg_restore failed: could not execute query: ERROR:  no"
                        + " Command was: CREATE USER MAPPING OPTIONS (password '…",
                assertThrows(
                                TransferFailure.class,
                                () -> find(50).run("pg_restore", Optional.empty(), List.of(), line -> {}))
                        .getMessage());
    }
}
