package io.spg99.control.setting;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.control.http.JsonBody;
import io.spg99.control.rule.Refused;
import io.spg99.control.rule.SizeRules;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Limits;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Readers;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.settings.DatabaseSetting;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A database is written as size, target profile, autoscaling, and limits; "!" marks a limit that a user chose. */
class SizingTest {

    private static SizeRules.Result after(String database, String request) {
        String[] words = database.split(" ", -1);
        Tunables tunables = new Tunables(
                IdleTimeout.DEFAULT,
                words[2].equals("on"),
                Profile.valueOf(words[3].substring(0, 2)),
                Profile.valueOf(words[4].substring(0, 2)),
                PoolMode.TRANSACTION,
                words[3].endsWith("!"),
                words[4].endsWith("!"),
                Retention.DEFAULT,
                Readers.NONE,
                Limits.NONE,
                Map.of());
        JsonBody body = JsonBody.parse(
                request.getBytes(StandardCharsets.UTF_8), List.of("size", "autoscale", "min_profile", "max_profile"));
        return new SizeRules(Profile.valueOf(words[0]), Profile.valueOf(words[1]), tunables)
                .after(SettingFields.read(body, DatabaseSetting::defaultValue));
    }

    /** In the result, "-" says that the database keeps its size and its profile. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    L1 L1 off L1 L1   | {"autoscale": true}                      | - on L1 L5
                    L1 L2 off L1 L1   | {"autoscale": true}                      | L2 on L2 L5
                    L1 L1 off L1 L1   | {"autoscale": true, "size": "L3"}        | L3 on L3 L5
                    L1 L1 on L1 L1    | {"autoscale": true}                      | - on L1 L5
                    L1 L1 on L1 L1    | {}                                       | - on L1 L1
                    L1 L1 off L1 L1!  | {"autoscale": true}                      | - on L1 L1!
                    L3 L3 off L1! L4! | {"autoscale": true}                      | - on L1! L4!
                    L3 L3 off L3 L3   | {"autoscale": true, "max_profile": "L2"} | L2 on L2 L2!
                    L1 L1 off L1 L1   | {"autoscale": true, "min_profile": "L2"} | L2 on L2! L5
                    L1 L2 off L1 L1   | {"size": "L1"}                           | L1 off L1 L1
                    L1 L1 off L1 L2!  | {"size": "L4"}                           | L4 off L2 L2!
                    L3 L3 on L3 L5    | {"size": "L1"}                           | L1 on L1 L5
                    L1 L4 on L1 L5    | {"min_profile": "L2"}                    | - on L2! L5
                    L1 L4 on L1 L5    | {"autoscale": false}                     | L4 off L4 L4
                    L3 L3 on L2! L4!  | {"size": "default"}                      | L2 on L2! L4!
                    L3 L3 on L2! L4!  | {"min_profile": "default"}               | - on L3 L4!
                    L3 L3 on L2! L4!  | {"max_profile": "default"}               | - on L2! L5
                    """)
    void chosenLimitsStayAndTheOthersFollowTheSize(String database, String request, String expected) {
        SizeRules.Result result = after(database, request);
        Tunables tunables = result.tunables();
        assertEquals(
                expected,
                String.join(
                        " ",
                        result.size().map(Profile::name).orElse("-"),
                        tunables.autoscale() ? "on" : "off",
                        tunables.minProfile() + (tunables.minProfileChosen() ? "!" : ""),
                        tunables.maxProfile() + (tunables.maxProfileChosen() ? "!" : "")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
                    L3 L3 off L2 L2!  | {"autoscale": true}   | would shrink the database from L3 to its max_profile L2
                    L1 L1 on L1 L2!   | {"size": "L3"}        | size L3 is above max_profile L2
                    L2 L2 on L2! L5   | {"size": "L1"}        | size L1 is below min_profile L2
                    L1 L1 off L1 L2!  | {"min_profile": "L3"} | min_profile L3 is larger than max_profile L2
                    """)
    void whatContradictsAChosenLimitIsRefused(String database, String request, String reason) {
        String message = String.valueOf(
                assertThrows(Refused.class, () -> after(database, request)).getMessage());
        assertTrue(message.contains(reason), message);
    }

    @Test
    void limitsThatAnEarlierReleaseStoredCountAsChosenIfTheyDiffer() throws IOException {
        String stored = "{\"idleTimeout\":\"PT5M\",\"autoscale\":false,\"minProfile\":\"L1\",\"maxProfile\":\"%s\"}";
        assertEquals(
                false,
                ApiJson.MAPPER.readValue(stored.formatted("L1"), Tunables.class).maxProfileChosen());
        assertEquals(
                true,
                ApiJson.MAPPER.readValue(stored.formatted("L3"), Tunables.class).maxProfileChosen());
    }
}
