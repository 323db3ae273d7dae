package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** With the default settings. */
class SqlSlotsTest {
    private final SqlSettings settings = SqlSettings.from(ConfigFactory.load());
    private final SqlSlots slots = new SqlSlots(settings);

    private List<SqlSlots.Slot> takeAll(String user, String database) {
        return takeAll(user, "right", database);
    }

    private List<SqlSlots.Slot> takeAll(String user, String password, String database) {
        return Stream.generate(() -> slots.take(new SqlLogin(user, password, database, Map.of()), refused -> {}))
                .takeWhile(Optional::isPresent)
                .map(Optional::orElseThrow)
                .toList();
    }

    @Test
    void givenFourRolesOfOneDatabaseHaveAllPlaces_thenItsSiblingAndOtherTenantsHaveSome() {
        for (String role : List.of("a", "b", "c", "d")) {
            assertEquals(50, takeAll(role + ".tnt_loud", "shop").size());
        }

        assertEquals(0, takeAll("e.tnt_loud", "shop").size());
        assertEquals(13, takeAll("tnt_loud", "blog").size());
        assertEquals(13, takeAll("tnt_quiet", "shop").size());
    }

    @Test
    void givenRolesWithoutTheirTenantsUser_thenAnyNumberOfThemLeavesPlacesToOtherTenants() {
        for (int role = 0; role < 100; role++) {
            takeAll("role" + role, "shop");
        }

        assertEquals(9, takeAll("tnt_quiet", "shop").size());
    }

    @Test
    void givenOneDatabaseHasAllPlacesOfItsUser_thenItsSiblingHasSome() {
        assertEquals(50, takeAll("tnt_only", "shop").size());

        assertEquals(5, takeAll("tnt_only", "blog").size());
    }

    @Test
    void givenAClientThatGoesOnSendingAnOldPassword_thenTheRightOneHasMostPlacesOfTheUser() {
        for (SqlSlots.Slot refused : takeAll("tnt_only", "old", "shop")) {
            refused.observe(new ClientLogin.Refused(SqlErrors.report("28P01", "wrong password")));
            refused.close();
        }

        assertEquals(5, takeAll("tnt_only", "old", "shop").size());
        assertEquals(45, takeAll("tnt_only", "shop").size());
    }

    @Test
    void givenGuessesHaveAllPlacesOfAUser_thenARefusalDoesNotTellTheRightPasswordFromAnother() {
        for (SqlSlots.Slot accepted : takeAll("tnt_only", "shop")) {
            accepted.observe(ClientLogin.Bare.LOGGED_IN);
            accepted.close();
        }

        assertEquals(50, takeAll("tnt_only", "guess", "shop").size());

        assertEquals(0, takeAll("tnt_only", "next guess", "shop").size());
        assertEquals(0, takeAll("tnt_only", "shop").size());
    }

    @Test
    void givenOneDatabaseHoldsAllMemory_thenOthersGetRoomForTheLargestAnswer() {
        SqlSlots.Slot greedy = takeAll("tnt_loud", "shop").getFirst();
        assertTrue(greedy.hold(settings.maxMemoryBytes()));
        assertFalse(greedy.hold(1));

        assertTrue(takeAll("tnt_loud", "blog").getFirst().hold(settings.maxAnswerBytes()));
        assertTrue(takeAll("tnt_quiet", "app").getFirst().hold(settings.maxAnswerBytes()));
    }
}
