package io.spg99.lifecycle.actor;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Retention;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.lifecycle.setting.OutgoingConnections;
import io.spg99.lifecycle.setting.StoredSettings;
import io.spg99.lifecycle.view.DatabaseView;
import io.spg99.settings.DatabaseSetting;
import io.spg99.storage.history.Preparation;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The setting {@code outgoing_connections} of the databases that a release before 0.7.0 has stored without it. */
class OutgoingConnectionsTest {

    private static DatabaseSpec stored(boolean branch, boolean expires, boolean masked) {
        Retention retention =
                new Retention(Duration.ofDays(1), Optional.of(Samples.AT).filter(time -> expires));
        DatabaseSpec spec = new DatabaseSpec(
                "id",
                "shop",
                "t",
                "acme",
                "tnt_a",
                Profile.L1,
                "0".repeat(32),
                Samples.TUNABLES.with(retention),
                Optional.empty(),
                Optional.empty());
        StoredBase base = StoredBase.of(new Base("image", Samples.BASE));
        LocatedMoment parent =
                new LocatedMoment("parent", "main", base, Samples.BASE.end(), Optional.empty(), Optional.empty());
        Preparation script = new Preparation(Optional.empty(), false, Optional.of("TRUNCATE person"));
        return branch
                ? spec.withFrom(new Copy(parent, false).with(Optional.of(script).filter(any -> masked)))
                : spec;
    }

    @ParameterizedTest
    @CsvSource({
        "false, false, false, true",
        "false, true,  false, true",
        "true,  false, false, true",
        "true,  true,  false, false",
        "true,  false, true,  false"
    })
    void onlyABranchThatExpiresOrIsMaskedIsIsolated_andOnlyTheSettingChangesThat(
            boolean branch, boolean expires, boolean masked, boolean allowed) {
        DatabaseSpec spec = stored(branch, expires, masked);
        DatabaseView view = DatabaseView.of(spec, "stopped", Samples.AT);
        assertEquals(allowed, OutgoingConnections.areAllowed(spec));
        assertEquals(allowed, OutgoingConnections.areAllowed(view));

        Tunables otherExpiry = StoredSettings.with(
                StoredSettings.tunables(view), DatabaseSetting.EXPIRES_AT, expires ? "never" : "2099-01-01T00:00:00Z");
        assertEquals(allowed, OutgoingConnections.areAllowed(spec.with(otherExpiry)));

        assertTrue(OutgoingConnections.areAllowed(spec.with(OutgoingConnections.with(spec.tunables(), true))));
        assertFalse(OutgoingConnections.areAllowed(spec.with(OutgoingConnections.with(spec.tunables(), false))));
    }

    /** A node of 0.6.0 reports 7 whatever it was asked for, so each further handoff would only lead to the next. */
    @ParameterizedTest
    @CsvSource({"7, false", "8, true", "9, true", "508, false", "509, false"})
    void anIsolatedDatabaseReplacesAWriterThatConnects_unlessItsNodeCannotIsolate(int configured, boolean replaced) {
        DatabaseState state = new DatabaseState.Absent();
        for (DatabaseEvent event : List.of(
                new DatabaseEvent.DatabaseCreated(stored(true, true, false), Samples.AT),
                Samples.EVENTS.get(1),
                Samples.EVENTS.get(2),
                new DatabaseEvent.GenerationStarting(2, Samples.AT),
                new DatabaseEvent.GenerationReady(2, Samples.WRITER, configured, Optional.empty(), Samples.AT))) {
            state = DatabaseState.transition(state, event);
        }
        assertEquals(replaced, ((DatabaseState.Existing) state).needsOtherServer());
    }
}
