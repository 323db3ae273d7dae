package io.spg99.catalog.schema;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.settings.DatabaseSetting;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Released programs rely on these values, so a row may be added but never changed. */
class StoredFormatTest {

    @Test
    void eachFormatHasItsReleasedRoleAndCatalogVersion() {
        assertEquals(
                List.of("reads-format-17 23", "reads-format-18 24"),
                Stream.of(17, 18)
                        .map(StoredFormat::numbered)
                        .map(format -> format.role() + " " + format.catalogVersion())
                        .toList());
        assertThrows(IllegalArgumentException.class, () -> StoredFormat.numbered(4));
    }

    @Test
    void theVersionsRiseWithTheFormats_andThisProgramOpensThemAll() {
        int previous = 9;
        for (StoredFormat format : StoredFormat.values()) {
            assertTrue(format.catalogVersion() > previous, format.name());
            previous = format.catalogVersion();
        }
        assertEquals(previous, Migrations.NEWEST);
    }

    @Test
    void theTableHasEveryFormatThatASettingDeclares() {
        assertEquals(
                List.of(StoredFormat.V18),
                Stream.of(DatabaseSetting.values())
                        .flatMap(setting -> setting.oldestFormat().stream())
                        .map(StoredFormat::numbered)
                        .distinct()
                        .sorted()
                        .toList());
    }

    @Test
    void aMemberLacksTheOldestFormatWhoseRoleItDoesNotHave() {
        Set<String> roles = new HashSet<>(Set.of("pageserver"));
        for (StoredFormat format : StoredFormat.values()) {
            assertEquals(Optional.of(format), StoredFormat.firstMissing(roles));
            roles.add(format.role());
        }
        assertEquals(Optional.empty(), StoredFormat.firstMissing(roles));
    }
}
