package io.spg99.tests.faults.combined;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.tests.support.FirstColumn;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** A consumer of a logical slot. */
final class SlotSteps {

    private static final Pattern CHANGE =
            Pattern.compile("table public\\." + ModelContents.MAIN_TABLE + ": (\\w+): id\\[integer]:(\\d+).*");

    private SlotSteps() {}

    /** Creates the slot if there is none. It leaves a change unread, which the next steps must not lose. */
    static String consume(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        ServerSteps.makeRoom(scenario, database);
        if (database.slot.isEmpty()) {
            tenant.set(database, "logical_replication", true);
            ScenarioTenant.await("logical decoding")
                    .until(() -> FirstColumn.text(tenant.session(database), "SHOW wal_level")
                            .equals("logical"));
            String name = scenario.unique("feed");
            tenant.execute(database, "SELECT pg_create_logical_replication_slot('" + name + "', 'test_decoding')");
            database.slot = Optional.of(new Model.Slot(name));
            SqlSteps.write(scenario, database, ModelContents.MAIN_TABLE);
        }
        readAll(tenant, database);
        SqlSteps.write(scenario, database, ModelContents.MAIN_TABLE);
        return database.slot.orElseThrow().name;
    }

    /** The slot must give every unread change in order. It may first repeat the changes before them. */
    static void readAll(ScenarioTenant tenant, Model database) throws SQLException {
        if (database.slot.isEmpty()) {
            return;
        }
        Model.Slot slot = database.slot.get();
        List<String> got = FirstColumn.strings(
                        tenant.session(database),
                        "SELECT data FROM pg_logical_slot_get_changes('" + slot.name + "', NULL, NULL)")
                .stream()
                .map(CHANGE::matcher)
                .filter(Matcher::matches)
                .map(change -> change.group(1) + " " + change.group(2))
                .toList();
        int from = Math.clamp((long) slot.changes.size() - got.size(), 0, slot.read);
        assertEquals(slot.changes.subList(from, slot.changes.size()), got, "the changes of the slot " + slot.name);
        slot.read = slot.changes.size();
    }

    static void drop(ScenarioTenant tenant, Model database) throws SQLException {
        readAll(tenant, database);
        tenant.execute(database, "SELECT pg_drop_replication_slot('" + database.slot.orElseThrow().name + "')");
        database.slot = Optional.empty();
    }
}
