package io.spg99.postgres;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class MinorVersionsTest {

    @Test
    void theBundledBuildHasAllKnownFixes() throws IOException {
        assertEquals(MinorVersions.fixed(PostgresMajor.BUNDLED), PostgresBinaries.bundledVersion());
    }

    @ParameterizedTest
    @CsvSource({"17beta1, false", "17.11, false", "17.100, true", "18.6, false", "18.100, true"})
    void onlyAnOlderBuildLacksFixes(String version, boolean fixed) {
        AddedBuild build = new AddedBuild("any", version, Path.of("/usr"), Set.of(), Optional.empty());

        assertEquals(fixed, MinorVersions.missingFixes(build).isEmpty());
    }

    @ParameterizedTest
    @CsvSource({"17.9, false", "17.11, false", "17.12, true", "18.6, false", "18.7, true", "18.10, true"})
    void newerBuildsHaveColumnVersions(String version, boolean expected) {
        assertEquals(
                expected,
                MinorVersions.hasColumnVersions(
                        new PostgresBinaries(Path.of("/usr"), version, PostgresBinaries.Layout.PREFIX, "")));
    }
}
