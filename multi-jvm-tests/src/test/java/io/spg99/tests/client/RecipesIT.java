package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.LocalPostgres;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.OwnTenant;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The statements with which installation guides begin give a role the same rights here as on a stock server. */
@Slow.Client
@ExtendWith(SharedDev.class)
class RecipesIT {

    /** In each recipe, {@code X} is the role and {@code Y} its database. A statement after "@" runs in {@code Y}. */
    private enum Recipe {
        OWNER("CREATE USER X PASSWORD 'first'; CREATE DATABASE Y OWNER X"),
        GRANT("CREATE DATABASE Y; CREATE USER X PASSWORD 'first'; GRANT ALL PRIVILEGES ON DATABASE Y TO X"),
        GRANT_WITH_SCHEMA(
                "CREATE DATABASE Y; CREATE USER X PASSWORD 'first'; GRANT ALL ON DATABASE Y TO X; @GRANT ALL ON SCHEMA public TO X"),
        ALTER_OWNER("CREATE DATABASE Y; CREATE USER X PASSWORD 'first'; ALTER DATABASE Y OWNER TO X"),
        CREATEDB("CREATE USER X CREATEDB PASSWORD 'first'"),
        DJANGO("CREATE DATABASE Y; CREATE USER X WITH PASSWORD 'first'; ALTER ROLE X SET client_encoding TO 'utf8';"
                + " ALTER ROLE X SET default_transaction_isolation TO 'repeatable read'; ALTER ROLE X SET timezone TO 'UTC';"
                + " GRANT ALL PRIVILEGES ON DATABASE Y TO X");

        private final String statements;

        Recipe(String statements) {
            this.statements = statements;
        }
    }

    private static final List<String> ABILITIES = List.of(
            "SELECT current_user",
            "SELECT pg_get_userbyid(datdba) = current_user FROM pg_database WHERE datname = current_database()",
            "SELECT count(*) FROM pg_database WHERE datname = 'Y'",
            "SHOW default_transaction_isolation",
            "SHOW work_mem",
            "SELECT array(SELECT unnest(rolconfig) ORDER BY 1) FROM pg_roles WHERE rolname = current_user",
            "CREATE TABLE IF NOT EXISTS item AS SELECT 7",
            "TABLE item",
            "CREATE SCHEMA IF NOT EXISTS own",
            "CREATE TEMPORARY TABLE scratch ()",
            "CREATE EXTENSION IF NOT EXISTS citext",
            "ALTER DATABASE Y SET work_mem = '5MB'",
            "CREATE EVENT TRIGGER t ON login EXECUTE FUNCTION now()",
            "CREATE ROLE other",
            "CREATE DATABASE test_Y",
            "ALTER DATABASE test_Y SET work_mem = '6MB'",
            "DROP DATABASE test_Y",
            "DROP DATABASE Y");

    private interface Server {
        Connection connect(String database, String user, String password) throws SQLException;
    }

    /** @param admin a role with {@code CREATEDB} and {@code CREATEROLE} */
    private record Installation(Server server, String admin, String password, Consumer<String> sleep) {}

    private static Path directory;
    private static LocalPostgres stock;

    @AutoClose
    private final OwnTenant tenant;

    RecipesIT(DevProcess dev) {
        this.tenant = OwnTenant.create(dev);
    }

    @BeforeAll
    static void startStock() throws IOException, SQLException {
        directory = DevProcess.temporaryDirectory();
        stock = LocalPostgres.create(directory.resolve("stock"));
        stock.user()
                .writePrivate(
                        stock.data().resolve("pg_hba.conf"),
                        "host all local all trust\nhost all all all scram-sha-256\n".getBytes(StandardCharsets.UTF_8));
        stock.set("createrole_self_grant", "set, inherit");
        stock.set("fsync", "off");
        stock.start();
        try (Connection superuser = stock.connect();
                Statement statement = superuser.createStatement()) {
            statement.execute("CREATE USER admin CREATEDB CREATEROLE PASSWORD 'admin'");
            statement.execute("CREATE DATABASE app OWNER admin");
        }
    }

    @AfterAll
    static void stopStock() throws IOException {
        stock.close();
        FileTree.delete(directory);
    }

    @ParameterizedTest
    @ValueSource(strings = {"postgres", "app"})
    void givenEachRecipe_whenItRunsInThisDatabase_thenTheRoleCanDoWhatItCanOnStock(String from) {
        Installation ofStock = new Installation(
                (database, user, password) -> DriverManager.getConnection(
                        stock.jdbcUrl().replace("/postgres?", "/" + database + "?"), user, password),
                "admin",
                "admin",
                database -> {});
        Installation ours = new Installation(
                (database, user, password) ->
                        DriverManager.getConnection(tenant.dev().jdbcUrl(database), user, password),
                tenant.user(),
                tenant.password(),
                database -> tenant.dev().api().stop(tenant.name(), database));
        for (Recipe recipe : Recipe.values()) {
            String name = recipe.name().toLowerCase(Locale.ROOT) + "_" + from;
            List<String> expected = follow(recipe, ofStock, from, name);

            assertTrue(expected.contains("SELECT current_user: " + name), expected::toString);
            assertIterableEquals(expected, follow(recipe, ours, from, name), recipe.name());
        }
    }

    /** Returns the outcome of each step. The role logs in by its plain name, as a guide has it. */
    private static List<String> follow(Recipe recipe, Installation at, String from, String role) {
        String database = role + "_db";
        List<String> outcomes = new ArrayList<>();
        UnaryOperator<String> named = sql -> sql.replaceAll("\\bX\\b", role).replaceAll("(\\b|(?<=_))Y\\b", database);
        BiConsumer<String, String> asAdmin = (in, sql) ->
                outcomes.addAll(run(at.server(), in, at.admin(), at.password(), List.of(named.apply(sql))));
        List<String> abilities = ABILITIES.stream().map(named).toList();

        for (String sql : recipe.statements.split("; ", -1)) {
            asAdmin.accept(sql.startsWith("@") ? database : from, sql.replace("@", ""));
        }
        if (recipe == Recipe.CREATEDB) {
            outcomes.addAll(run(at.server(), "postgres", role, "first", List.of("CREATE DATABASE " + database)));
        }
        asAdmin.accept(from, "ALTER DATABASE Y SET work_mem = '3MB'");
        outcomes.addAll(run(at.server(), database, role, "first", abilities));
        outcomes.addAll(run(at.server(), database + "_missing", role, "first", List.of()));
        asAdmin.accept(database, "TABLE item");

        at.sleep().accept(database);
        asAdmin.accept(from, "ALTER ROLE X PASSWORD 'second'");
        asAdmin.accept(from, "ALTER ROLE X SET default_transaction_isolation = 'serializable'");
        outcomes.addAll(run(at.server(), database, role, "first", List.of()));
        outcomes.addAll(run(at.server(), database, role, "second", abilities));

        outcomes.addAll(
                run(at.server(), database, role, "second", List.of("ALTER ROLE " + role + " PASSWORD 'third'")));
        outcomes.addAll(run(at.server(), from, role, "third", List.of()));
        asAdmin.accept(from, "ALTER ROLE X NOCREATEDB CONNECTION LIMIT 9");
        asAdmin.accept(database, "SELECT (rolcreatedb, rolconnlimit) FROM pg_roles WHERE rolname = 'X'");
        asAdmin.accept(from, "SELECT pg_get_userbyid(datdba) = 'X' FROM pg_database WHERE datname = 'Y'");
        if (outcomes.getLast().endsWith(": t")) {
            asAdmin.accept(from, "DROP ROLE X");
        }
        asAdmin.accept(from, "DROP DATABASE Y WITH (FORCE)");
        outcomes.addAll(run(at.server(), database, role, "third", List.of()));
        asAdmin.accept(from, "DROP ROLE X");
        outcomes.addAll(run(at.server(), from, role, "third", List.of()));
        return outcomes;
    }

    private static List<String> run(
            Server server, String database, String user, String password, List<String> statements) {
        try (Connection connection = server.connect(database, user, password)) {
            return statements.isEmpty()
                    ? List.of("login to " + database + ": ok")
                    : statements.stream()
                            .map(sql -> sql + ": " + outcome(connection, sql))
                            .toList();
        } catch (SQLException refused) {
            return List.of("login to " + database + ": " + refused.getSQLState());
        }
    }

    private static String outcome(Connection connection, String sql) {
        try (Statement statement = connection.createStatement()) {
            return statement.execute(sql) && statement.getResultSet().next()
                    ? statement.getResultSet().getString(1)
                    : "ok";
        } catch (SQLException refused) {
            return String.valueOf(refused.getSQLState());
        }
    }
}
