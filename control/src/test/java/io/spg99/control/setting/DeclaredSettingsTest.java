package io.spg99.control.setting;

import static io.spg99.catalog.CatalogFixtures.databaseSpec;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.catalog.access.Permission;
import io.spg99.control.console.ConsoleFiles;
import io.spg99.control.database.DatabaseAnswers;
import io.spg99.control.operation.SettingsTag;
import io.spg99.control.rule.SizeRules;
import io.spg99.gateway.login.PoolMode;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.lifecycle.model.IdleTimeout;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.Rule;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Checks what the compiler cannot check in a declaration. DatabaseSettingsIT uses the settings on a platform. */
class DeclaredSettingsTest {

    private static final Tunables OLD =
            new Tunables(IdleTimeout.DEFAULT, false, Profile.L1, Profile.L1, PoolMode.TRANSACTION);
    private static final DatabaseView VIEW = DatabaseView.of(
            databaseSpec("id", "shop", "t", "acme", "role", Profile.L1, "1".repeat(32), OLD), "stopped", Instant.EPOCH);

    @ParameterizedTest
    @EnumSource
    void aDeclarationHasACanonicalDefaultAKnownPermissionAndALabel(DatabaseSetting setting) {
        String value = setting.defaultValue();
        if (!value.equals(DatabaseSetting.DERIVED)) {
            assertEquals(Optional.of(value), setting.type().parse(value));
            assertEquals(value, StoredSettings.value(setting, VIEW, List.of()));
        }
        for (Rule rule : setting.rules()) {
            assertTrue(!(rule instanceof Rule.Guard guard)
                    || Permission.parse(guard.permission()).isPresent());
        }
        assertHasText("ui/words-en.js", setting.field());
    }

    @ParameterizedTest
    @EnumSource
    void aDeclarationHasAGroupWithAHeadingAndAHint(DatabaseSetting setting) {
        assertHasText(
                "settings/words-settings.js", "settings_" + setting.group().word());
        assertHasText("settings/words-settings.js", setting.field() + "_hint");
    }

    private static void assertHasText(String file, String name) {
        String words = new ConsoleFiles().own(file).orElseThrow().bytes().utf8String();
        assertTrue(words.contains("  " + name + ":"), "add the text " + name + " to the Console's " + file);
    }

    @Test
    void defaultsAddNothingToWhatEarlierReleasesStore() {
        DatabaseSetting.ALL.forEach(
                setting -> assertEquals(OLD, StoredSettings.with(OLD, setting, setting.defaultValue())));
        assertFalse(ApiJson.MAPPER.valueToTree(OLD).has("more"));
        assertFalse(ApiJson.MAPPER.valueToTree(VIEW).has("more"));
    }

    @Test
    void aSettingOfALaterReleaseSurvivesEveryChangeAndCountsInTheTag() throws IOException {
        ObjectNode stored = ApiJson.MAPPER.valueToTree(VIEW);
        stored.putObject("more").put("later", "on");
        DatabaseView view = ApiJson.MAPPER.treeToValue(stored, DatabaseView.class);

        Tunables changed = new SizeRules(Profile.L1, Profile.L1, StoredSettings.tunables(view))
                .after(Map.of(DatabaseSetting.SIZE, "L2"))
                .tunables();
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            changed = StoredSettings.with(changed, setting, setting.defaultValue());
        }

        assertEquals(Map.of("later", "on"), changed.more());
        assertNotEquals(SettingsTag.of(VIEW, List.of()), SettingsTag.of(view, List.of()));
        assertFalse(DatabaseAnswers.json(view).has("more"));
    }
}
