package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.catalog.Format;
import io.spg99.storage.snapshot.ManifestFormat;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ManifestFormatsTest {

    private static final Set<String> OLD = Set.of("compute");
    private static final Set<String> NEW = Set.of("pageserver", Format.V3.role());

    private Instant now = Instant.EPOCH;
    private List<Set<String>> members = List.of();
    private final ManifestFormats formats = new ManifestFormats(() -> now, 3, () -> members);

    private ManifestFormat given(List<Set<String>> present) {
        members = present;
        return formats.get();
    }

    @Test
    void givenAnOlderMember_thenSealsWaitUntilItHasLeft_andDeletionsUntilItCannotBeRestarting() {
        members = List.of(NEW, OLD);
        formats.seen(OLD);
        assertTrue(formats.whyNoSeals().orElseThrow().startsWith("history, branches and restores are not available"));
        assertFalse(formats.allowsDeletion());

        members = List.of(NEW);
        assertEquals(Optional.empty(), formats.whyNoSeals());
        assertFalse(formats.allowsDeletion());

        now = now.plus(ManifestFormats.RESTART_TIME);
        assertTrue(formats.allowsDeletion());
        assertEquals(ManifestFormat.VERSION_1, new ManifestFormats(() -> now, 1, () -> members).get());
    }

    @Test
    void givenOnlyNewMembers_whenTheNodeHasJoined_thenVersionTwoIsAllowedAtOnce() {
        assertEquals(ManifestFormat.UNCHANGED, given(List.of()));

        formats.seen(NEW);

        assertEquals(ManifestFormat.VERSION_2_IF_LARGE, given(List.of(NEW, NEW)));
    }

    @Test
    void givenARollingUpgradeAndTheWayBack_whenMembersChange_thenVersionTwoWaitsForAnOldMemberToRestart() {
        assertEquals(ManifestFormat.VERSION_1, given(List.of(NEW, OLD)));

        formats.seen(OLD);
        now = now.plus(ManifestFormats.RESTART_TIME).minusSeconds(1);
        assertEquals(ManifestFormat.UNCHANGED, given(List.of(NEW)));

        now = now.plusSeconds(1);
        assertEquals(ManifestFormat.VERSION_2_IF_LARGE, given(List.of(NEW, NEW)));
        assertEquals(ManifestFormat.VERSION_1, given(List.of(NEW, OLD)));
    }

    @Test
    void aRepairReplacesAManifestOnlyIfAllMembersHaveFormatTen() {
        Set<String> current = Set.of(ManifestFormats.READS_FORMAT_10);

        assertTrue(new ManifestFormats(InstantSource.system(), 3, () -> List.of(current, current)).allowsReplacement());
        assertFalse(new ManifestFormats(InstantSource.system(), 3, () -> List.of(current, Set.of("reads-format-9")))
                .allowsReplacement());
    }
}
