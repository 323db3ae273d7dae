package io.spg99.client.transfer;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.postgres.MajorVersions;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ImportVersionTest {

    @Test
    void givenASource_thenItKeepsItsVersionOnlyIfThatIsNewerThanTheDefaultAndInstalled() {
        Set<Integer> both = Set.of(17, 18);

        assertEquals(18, new MajorVersions(17, both).forSource(Optional.of(18)));
        assertEquals(17, new MajorVersions(17, both).forSource(Optional.empty()));
        assertEquals(18, new MajorVersions(18, both).forSource(Optional.of(17)));
        assertEquals(17, new MajorVersions(17, Set.of(17)).forSource(Optional.of(18)));
    }
}
