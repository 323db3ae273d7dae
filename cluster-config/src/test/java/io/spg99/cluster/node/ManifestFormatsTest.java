package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.snapshot.ManifestFormat;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManifestFormatsTest {

    private static final Set<String> OLD = Set.of("compute");
    private static final Set<String> NEW = Set.of("pageserver", ManifestFormats.READS_VERSION_2);

    private Instant now = Instant.EPOCH;
    private final ManifestFormats formats = new ManifestFormats(() -> now);

    @Test
    void givenOnlyNewMembers_whenTheNodeHasJoined_thenVersionTwoIsAllowedAtOnce() {
        assertEquals(ManifestFormat.UNCHANGED, formats.given(List.of()));

        formats.seen(NEW);

        assertEquals(ManifestFormat.VERSION_2_IF_LARGE, formats.given(List.of(NEW, NEW)));
    }

    @Test
    void givenARollingUpgradeAndTheWayBack_whenMembersChange_thenVersionTwoWaitsForAnOldMemberToRestart() {
        assertEquals(ManifestFormat.VERSION_1, formats.given(List.of(NEW, OLD)));

        formats.seen(OLD);
        now = now.plus(ManifestFormats.RESTART_TIME).minusSeconds(1);
        assertEquals(ManifestFormat.UNCHANGED, formats.given(List.of(NEW)));

        now = now.plusSeconds(1);
        assertEquals(ManifestFormat.VERSION_2_IF_LARGE, formats.given(List.of(NEW, NEW)));
        assertEquals(ManifestFormat.VERSION_1, formats.given(List.of(NEW, OLD)));
    }
}
