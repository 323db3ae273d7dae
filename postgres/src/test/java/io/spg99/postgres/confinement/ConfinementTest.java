package io.spg99.postgres.confinement;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ConfinementTest {
    @TempDir
    Path directory;

    @Test
    void theDefaultIsThatOfTheSettings() {
        assertEquals(Confinement.DEFAULT, Confinement.of(ConfigFactory.defaultReference()));
    }

    @Test
    void givenNoConfinement_whenAServerIsLaunched_thenNothingChanges() throws IOException {
        PostgresProcess.Launch launch = launch();

        assertSame(launch, new Confinement(false, 0, List.of()).apply(launch, AllowedPaths.NONE));
    }

    @Test
    void givenARequiredAbiThatIsMissing_whenAServerIsLaunched_thenItIsRefused() {
        for (Confinement required :
                List.of(new Confinement(true, 999, List.of()), new Confinement(false, 1, List.of()))) {
            IOException refused =
                    assertThrows(Confinement.TooOldException.class, () -> required.apply(launch(), AllowedPaths.NONE));

            assertTrue(String.valueOf(refused.getMessage()).contains("min-landlock-abi is " + required.minAbi()));
        }
    }

    private PostgresProcess.Launch launch() throws IOException {
        return new PostgresProcess.Launch(
                new PostgresBinaries(directory.resolve("17"), "17", PostgresBinaries.Layout.PREFIX, ""),
                OsUser.forPostgres(),
                directory.resolve("data"),
                Map.of(),
                Map.of(),
                false,
                line -> {});
    }
}
