package io.spg99.compute.role;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.compute.role.RoleRules.Fate;
import io.spg99.compute.role.RoleRules.InCatalog;
import io.spg99.compute.role.RoleRules.Kind;
import io.spg99.compute.role.RoleRules.Placement;
import io.spg99.compute.role.SharedRole.Way;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RoleRulesTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # role    | wanted     | ended      | lost
            MISSING   | LOSES_MARK | LOSES_MARK | LOSES_MARK
            OWN       | LOSES_MARK | LOSES_MARK | LOSES_MARK
            SHARED    | STAYS      | IS_REMOVED | LOSES_MARK
            LEFT_OVER | RETURNS    | STAYS      | STAYS
            """)
    void aMarkedRoleFollowsTheCatalog(Kind role, Fate wanted, Fate ended, Fate lost) {
        assertEquals(wanted, RoleRules.fate(role, InCatalog.WANTED));
        assertEquals(ended, RoleRules.fate(role, InCatalog.ENDED));
        assertEquals(lost, RoleRules.fate(role, InCatalog.LOST));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # holder  | exists | in its first database | elsewhere
            MISSING   | false  | CREATE                | CREATE
            MISSING   | true   | RENAME                | RENAME
            SHARED    | false  | MOVE_SHARED_ASIDE     | MOVE_SHARED_ASIDE
            SHARED    | true   | MOVE_SHARED_ASIDE     | MOVE_SHARED_ASIDE
            LEFT_OVER | false  | MOVE_LEFT_OVER_ASIDE  | MOVE_LEFT_OVER_ASIDE
            LEFT_OVER | true   | MOVE_LEFT_OVER_ASIDE  | MOVE_LEFT_OVER_ASIDE
            OWN       | false  | ADOPT_OWN             | HIDE
            OWN       | true   | HIDE                  | HIDE
            """)
    void aSharedRoleGetsItsNameButNoOtherRolesObjects(
            Kind holder, boolean exists, Placement first, Placement elsewhere) {
        for (Way way : Way.values()) {
            assertEquals(way == Way.FIRST ? first : elsewhere, RoleRules.placement(holder, exists, way), way::name);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # its ID | login | password       | ID with its name | opens
            a        | true  | SCRAM-SHA-256$ | a                | false
            a        | true  | SCRAM-SHA-256$ | b                | true
            a        | true  | SCRAM-SHA-256$ |                  | false
                     | true  | SCRAM-SHA-256$ | b                | false
                     | true  | md5            | b                | true
                     | false | md5            | b                | false
                     | true  | md5            |                  | false
            """)
    void aRoleIsClosedIfAnotherOnesClientsWouldBecomeIt(
            @Nullable String id, String login, String password, @Nullable String withItsName, boolean opens) {
        RoleDefinition role = new RoleDefinition(Map.of("login", login, "password", password));
        assertEquals(
                opens, RoleRules.opensToOtherRole(Optional.ofNullable(id), role, Optional.ofNullable(withItsName)));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # field    | on the server | in the catalog | loses
            createdb   | true          | false          | true
            createrole | true          | false          | true
            bypassrls  | true          | false          | true
            bypassrls  | false         | true           | false
            password   | old           | new            | false
            in kept    | SET true      | SET true       | false
            in kept    | SET true      | SET false      | true
            in kept    | SET true      |                | true
            in kept    |               | SET true       | false
            in dropped | SET true      | SET true       | true
            """)
    void aRoleIsClosedIfItWouldKeepARight(String field, @Nullable String has, @Nullable String wanted, boolean loses) {
        RoleDefinition role = RoleStatements.plain("web");
        assertEquals(
                loses,
                RoleRules.losesRights(
                        role.with(field, Optional.ofNullable(has)),
                        role.with(field, Optional.ofNullable(wanted)),
                        Set.of("kept")));
    }
}
