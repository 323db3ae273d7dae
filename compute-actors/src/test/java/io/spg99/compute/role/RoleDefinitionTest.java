package io.spg99.compute.role;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RoleDefinitionTest {

    /** A definition as format 8 stores it in the catalog and in a mark. */
    private static final String GOLDEN = """
            {"name": "web", "login": "true", "inherit": "true", "createdb": "false", "createrole": "false",
             "password": "SCRAM-SHA-256$4096:c2FsdA==$c3RvcmVk:c2VydmVy", "bypassrls": "false", "connection_limit": "-1",
             "set work_mem": "7MB", "in pg_monitor": "ADMIN false, INHERIT true, SET true"}""";

    private final RoleDefinition agreed = RoleDefinition.parse(GOLDEN);

    private RoleDefinition with(RoleDefinition role, String field, String value) {
        return role.with(field, Optional.of(value));
    }

    @Test
    void givenAStoredDefinition_whenItIsRead_thenItHasItsAttributesDefaultsAndGroups() {
        assertEquals("web", agreed.name());
        assertEquals(Map.of("work_mem", "7MB"), agreed.defaults());
        assertEquals(Map.of("pg_monitor", "ADMIN false, INHERIT true, SET true"), agreed.groups());
        assertEquals(agreed, RoleDefinition.parse(agreed.json()));
    }

    @Test
    void givenTwoDatabasesThatChangeDifferentFields_whenBothAreMerged_thenBothChangesStay() {
        RoleDefinition first = with(agreed, "password", "new");
        RoleDefinition second = agreed.withGroup("pg_monitor", Optional.empty());

        assertEquals(
                with(second, "password", "new"), agreed.merge(agreed, first).merge(agreed, second));
    }

    @Test
    void givenALaterChange_whenAnEarlierOneIsRepeatedAfterACrash_thenTheLaterOneStays() {
        RoleDefinition earlier = with(agreed, "password", "earlier");
        RoleDefinition later = with(agreed, "password", "later");

        assertEquals(later, agreed.merge(agreed, earlier).merge(earlier, later).merge(agreed, earlier));
    }

    @Test
    void whenADefinitionIsPrintedOrIsDamaged_thenNoTextHasThePassword() {
        Exception refused = assertThrows(
                IllegalArgumentException.class, () -> RoleDefinition.parse(GOLDEN.substring(0, GOLDEN.length() - 1)));

        assertFalse((agreed + " " + refused + " " + refused.getCause()).contains("SCRAM"));
    }
}
