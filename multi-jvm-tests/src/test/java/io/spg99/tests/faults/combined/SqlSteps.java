package io.spg99.tests.faults.combined;

import static io.spg99.tests.faults.combined.ModelContents.MAIN_TABLE;
import static io.spg99.tests.faults.combined.ScenarioTenant.READER;
import static io.spg99.tests.faults.combined.ScenarioTenant.assertFails;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.tests.support.FirstColumn;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** The steps that consist of statements. */
final class SqlSteps {

    static final String DISK_FULL = "53100";
    static final String WRONG_PASSWORD = "28P01";

    private SqlSteps() {}

    static String write(Scenario scenario, Model database) throws SQLException {
        String name = scenario.random.nextInt(3) == 0 ? scenario.oneOf(database.contents.tables.keySet()) : MAIN_TABLE;
        return write(scenario, database, name);
    }

    /** Inserts a row, and may update or delete another one in the same transaction. */
    static String write(Scenario scenario, Model database, String name) throws SQLException {
        ModelContents.Table table = database.contents.table(name).copy();
        List<String> changes = new ArrayList<>();
        int id = scenario.nextNumber();
        String mail = "private_" + id + "_";
        String sql = "";
        if (!table.mails.isEmpty() && scenario.random.nextBoolean()) {
            int old = scenario.oneOf(table.mails.keySet());
            if (scenario.random.nextBoolean()) {
                sql = "UPDATE %s SET mail = '%s' WHERE id = %d; ".formatted(name, mail, old);
                table.mails.put(old, mail);
                changes.add("UPDATE " + old);
            } else {
                sql = "DELETE FROM %s WHERE id = %d; ".formatted(name, old);
                table.mails.remove(old);
                changes.add("DELETE " + old);
            }
        }
        sql += "INSERT INTO %s (id, mail) VALUES (%d, '%s')".formatted(name, id, mail);
        table.mails.put(id, mail);
        changes.add("INSERT " + id);
        return change(scenario, database, sql, () -> {
            database.contents.tables.put(name, table);
            if (name.equals(MAIN_TABLE)) {
                database.slot.ifPresent(slot -> slot.changes.addAll(changes));
            }
        });
    }

    static String changeSchema(Scenario scenario, Model database) throws SQLException {
        ModelContents contents = database.contents;
        String name = scenario.oneOf(contents.tables.keySet());
        ModelContents.Table table = contents.table(name);
        String fresh = scenario.unique("made");
        String alter = "ALTER TABLE " + name;
        return switch (scenario.random.nextInt(name.equals(MAIN_TABLE) ? 4 : 7)) {
            case 0 ->
                change(
                        scenario,
                        database,
                        "CREATE " + scenario.oneOf(List.of("TABLE ", "UNLOGGED TABLE ")) + fresh
                                + ModelContents.COLUMNS,
                        () -> contents.tables.put(fresh, new ModelContents.Table()));
            case 1 ->
                table.extra.isEmpty()
                        ? change(
                                scenario,
                                database,
                                alter + " ADD extra text DEFAULT '" + fresh + "'",
                                () -> table.extra = fresh)
                        : change(scenario, database, alter + " DROP extra", () -> table.extra = "");
            // A change of the build rebuilds such an index.
            case 2 -> change(scenario, database, "CREATE INDEX ON " + name + " (mail COLLATE \"und-x-icu\")", () -> {});
            case 3 -> change(scenario, database, "VACUUM FULL " + name + ", pg_class", () -> {});
            case 4 -> change(scenario, database, "TRUNCATE " + name, table.mails::clear);
            case 5 -> change(scenario, database, "DROP TABLE " + name, () -> contents.tables.remove(name));
            default ->
                change(scenario, database, alter + " RENAME TO " + fresh, () -> {
                    contents.tables.remove(name);
                    contents.tables.put(fresh, table);
                });
        };
    }

    /** A full database refuses a statement that needs a new page. It then gets room, so that later steps can write. */
    private static String change(Scenario scenario, Model database, String sql, Runnable effect) throws SQLException {
        try {
            scenario.tenant.execute(database, sql);
        } catch (SQLException e) {
            if (!database.isFull || !DISK_FULL.equals(e.getSQLState())) {
                throw e;
            }
            ServerSteps.makeRoom(scenario, database);
            return "refused at the limit: " + sql;
        }
        effect.run();
        return sql;
    }

    static String changeRoleOrDefault(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        ModelContents contents = database.contents;
        String value = scenario.unique("value");
        String oldPassword = contents.readerPassword;
        return switch (scenario.random.nextInt(5)) {
            case 0 -> {
                String sql =
                        "ALTER DATABASE %s SET %s = %s".formatted(database.name, Answers.DATABASE_PARAMETER, value);
                yield change(scenario, database, sql, () -> contents.databaseDefault = value);
            }
            case 1 -> {
                String sql = "ALTER ROLE %s SET %s = %s".formatted(READER, Answers.ROLE_PARAMETER, value);
                yield change(scenario, database, sql, () -> contents.readerDefault = value);
            }
            case 2 -> {
                setReaderPassword(scenario, database);
                assertFails(
                        () -> tenant.logInAsReader(database.name, oldPassword).close(), WRONG_PASSWORD);
                yield "a new password";
            }
            case 3 -> {
                tenant.execute(database, "ALTER ROLE " + READER + " NOLOGIN");
                assertFails(
                        () -> tenant.logInAsReader(database.name, oldPassword).close(), WRONG_PASSWORD, "28000");
                tenant.execute(database, "ALTER ROLE " + READER + " LOGIN");
                yield "NOLOGIN, then LOGIN";
            }
            default -> {
                tenant.execute(database, "DROP ROLE " + READER);
                createReader(scenario, database);
                yield "a new role of the same name";
            }
        };
    }

    static void createReader(Scenario scenario, Model database) throws SQLException {
        scenario.tenant.execute(database, "CREATE USER " + READER + " IN ROLE pg_read_all_data");
        database.contents.readerDefault = "";
        setReaderPassword(scenario, database);
    }

    static void setReaderPassword(Scenario scenario, Model database) throws SQLException {
        String password = scenario.unique("password");
        scenario.tenant.execute(database, "ALTER ROLE " + READER + " PASSWORD '" + password + "'");
        database.contents.readerPassword = password;
    }

    /** Copies the database by SQL, and drops the copy. Only a database without a password of its own may ask for that. */
    static String createAndDropDatabase(Scenario scenario, Model database) throws SQLException {
        ScenarioTenant tenant = scenario.tenant;
        String copy = scenario.unique("copy");
        String create = "CREATE DATABASE " + copy + " TEMPLATE " + database.name;
        if (database.parent.isPresent()) {
            assertFails(() -> tenant.execute(database, create), "42501", "0A000");
        }
        tenant.execute(scenario.root, create);
        try (Connection owner = tenant.logInAsOwner(copy, tenant.password);
                Connection reader = tenant.logInAsReader(copy, database.contents.readerPassword)) {
            assertEquals(
                    new Answers(database.contents.rows(), "", database.contents.readerDefault), Answers.of(reader));
            assertFails(
                    () -> ScenarioTenant.execute(owner, "DROP DATABASE " + database.name + " WITH (FORCE)"), "42501");
            JobSteps.checkCopy(tenant, database, copy, owner);
        }
        tenant.execute(scenario.root, "DROP DATABASE " + copy + " WITH (FORCE)");
        assertEquals(404, tenant.api().get(tenant.path(copy)).status());
        assertEquals(
                List.of(),
                FirstColumn.strings(
                        tenant.session(scenario.root),
                        "SELECT datname FROM pg_database WHERE datname = '" + copy + "'"));
        if (database.parent.isEmpty()) {
            // The copy has made the reader a shared role, but the model's reader follows the history.
            tenant.execute(database, "DROP ROLE " + READER);
            createReader(scenario, database);
        }
        return copy;
    }
}
