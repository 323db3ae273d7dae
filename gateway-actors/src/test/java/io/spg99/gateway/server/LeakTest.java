package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.testrules.Rounds;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Random;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Many clients take turns at random on few server connections, and change their sessions: directly, and in functions,
 * triggers, procedures and anonymous blocks. Each client has a model of its session, which is compared with what
 * PostgreSQL shows it. Clients leave at any point, and others come. One client changes nothing and must see nothing.
 */
@Slow.Sql
@ExtendWith(SharedPostgres.class)
class LeakTest {

    private static final int CLIENTS = 12;
    private static final int SERVER_CONNECTIONS = 6;
    /** Clients that may be pinned at a time: the others must find a server connection. */
    private static final int MAX_PINNED = 4;

    /** The steps run one after the other and take some milliseconds each, so the long form takes a few minutes. */
    private static final int STEPS = Rounds.of(2_000, 20_000);

    private static final String TEMPORARY_TABLES =
            "(SELECT count(*) FROM pg_class WHERE relname = 'mine' AND relnamespace = pg_my_temp_schema())";
    private static final String ADVISORY_LOCKS =
            "(SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND pid = pg_backend_pid())";
    private static final String CHANNELS = "(SELECT coalesce(string_agg(c, ','), '') FROM pg_listening_channels() c)";
    private static final String SQL_STATEMENTS = "(SELECT count(*) FROM pg_prepared_statements WHERE from_sql)";

    private static final List<String> PATHS = List.of("a", "b, c", "\"D e\"", "public");

    private static final String SETUP = """
            CREATE EXTENSION IF NOT EXISTS pg_trgm;
            CREATE OR REPLACE FUNCTION public.put(n text, v text) RETURNS text LANGUAGE plpgsql
                AS $$ BEGIN RETURN set_config(n, v, false); END $$;
            CREATE OR REPLACE PROCEDURE public.put_by_call(n text, v text) LANGUAGE plpgsql
                AS $$ BEGIN PERFORM set_config(n, v, false); END $$;
            CREATE OR REPLACE FUNCTION public.lock_by_function(n int) RETURNS void LANGUAGE plpgsql
                AS $$ BEGIN PERFORM pg_advisory_lock(n); END $$;
            CREATE OR REPLACE FUNCTION public.temporary_by_function(n int) RETURNS void LANGUAGE plpgsql
                AS $$ BEGIN EXECUTE 'CREATE TEMP TABLE mine AS SELECT ' || n || ' AS i'; END $$;
            CREATE TABLE IF NOT EXISTS public.leak_triggered (n text, v text);
            CREATE OR REPLACE FUNCTION public.put_by_trigger() RETURNS trigger LANGUAGE plpgsql
                AS $$ BEGIN PERFORM set_config(NEW.n, NEW.v, false); RETURN NULL; END $$;
            CREATE OR REPLACE TRIGGER put BEFORE INSERT ON public.leak_triggered
                FOR EACH ROW EXECUTE FUNCTION public.put_by_trigger();
            """;

    /** One client and what it should see. */
    private static final class Client {
        final Connection connection;
        final String basePath;
        String path;
        String pathAtBegin;
        boolean transaction;
        boolean failed;
        boolean temporary;
        boolean temporaryAtBegin;
        boolean locked;
        boolean listening;
        boolean listeningAtBegin;
        /** Parameters that no module has defined, as set for the session. */
        Map<String, String> custom = new HashMap<>();

        Map<String, String> customAtBegin = Map.of();
        /** The same for the transaction only. */
        final Map<String, String> local = new HashMap<>();
        /** What has once been set is not absent any more, but empty. */
        final Set<String> known = new HashSet<>();

        String threshold = "0.3";
        String thresholdAtBegin = threshold;
        final Map<String, Integer> prepared = new HashMap<>();
        final Map<Integer, PreparedStatement> statements = new HashMap<>();

        Client(Connection connection, String basePath) {
            this.connection = connection;
            this.basePath = basePath;
            path = basePath;
            pathAtBegin = path;
        }

        boolean pinned() {
            return transaction || temporary || locked || listening;
        }

        void set(String name, String value, boolean forTransaction) {
            known.add(name);
            if (!forTransaction) {
                custom.put(name, value);
                local.remove(name);
            } else if (transaction) {
                local.put(name, value);
            }
        }

        @Nullable
        String shown(String name) {
            return local.getOrDefault(name, custom.getOrDefault(name, known.contains(name) ? "" : null));
        }
    }

    private final List<Client> clients = new ArrayList<>();
    private final GatewayFixture gateway;
    private final long seed = Seed.get();
    private final Random random = new Random(seed);
    /** Of parameters; new ones come all the time, letters beyond ASCII among them. */
    private final List<String> names = new ArrayList<>(List.of("leak.test", "leak.größe", "app.tenant"));

    private int number;

    LeakTest(GatewayPostgres postgres) throws Exception {
        gateway = new GatewayFixture(postgres, "pool.size = " + SERVER_CONNECTIONS);
    }

    @Test
    void givenRandomInterleavings_thenEachClientSeesItsOwnStateOnly() throws Exception {
        gateway.databases.serverConnections(SERVER_CONNECTIONS);
        gateway.databases.awake();
        int step = 0;
        try (Connection onlooker = gateway.connect()) {
            Client nobody = new Client(onlooker, "\"$user\", public");
            execute(nobody, SETUP);
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(connect());
            }
            for (; step < STEPS; step++) {
                int index = random.nextInt(CLIENTS);
                Client client = clients.get(index);
                long pinned = clients.stream().filter(Client::pinned).count();
                step(index, client, client.pinned() || pinned < MAX_PINNED);
                check(-1, nobody);
            }
        } catch (SQLException | AssertionError e) {
            throw new AssertionError("step " + step + " of -Dspg99.seed=" + seed, e);
        } finally {
            for (Client client : clients) {
                client.connection.close();
            }
            gateway.stop();
        }
    }

    private Client connect() throws SQLException {
        Properties properties = gateway.properties();
        properties.setProperty("prepareThreshold", "1");
        String path = random.nextBoolean() ? "\"$user\", public" : "base_" + random.nextInt(2);
        if (path.startsWith("base")) {
            properties.setProperty("options", "-c search_path=" + path);
        }
        return new Client(gateway.connect(properties), path);
    }

    private void step(int index, Client client, boolean mayPin) throws SQLException {
        if (client.failed) {
            execute(client, "ROLLBACK");
            rolledBack(client);
            return;
        }
        switch (random.nextInt(24)) {
            case 0 -> setPath(client, "SET search_path TO ", "");
            case 1 -> setPath(client, "SELECT public.put('search_path', '", "')");
            case 2 -> {
                execute(client, random.nextBoolean() ? "RESET search_path" : "SET search_path TO DEFAULT");
                // Inside a block the default is the server's until the end of it.
                if (client.transaction) {
                    commit(client);
                }
                client.path = client.basePath;
            }
            case 3, 4, 5 -> setCustom(client);
            case 6 -> {
                String name = name();
                call(client, "SELECT set_config(?, ?, true)", name, "local");
                client.set(name, "local", true);
            }
            case 7, 8 -> {
                if (mayPin && !client.transaction) {
                    begin(client);
                }
            }
            case 9 -> {
                if (client.transaction) {
                    commit(client);
                }
            }
            case 10 -> {
                if (client.transaction) {
                    execute(client, "ROLLBACK");
                    rolledBack(client);
                }
            }
            case 11 -> {
                if (client.transaction && !client.locked) {
                    try {
                        execute(client, "SELECT 1/0");
                    } catch (SQLException e) {
                        assertEquals("22012", e.getSQLState());
                    }
                    client.failed = true;
                }
            }
            case 12 -> {
                if (client.temporary) {
                    execute(client, "DROP TABLE pg_temp.mine");
                    client.temporary = false;
                } else if (mayPin) {
                    execute(
                            client,
                            random.nextBoolean()
                                    ? "CREATE TEMP TABLE mine AS SELECT " + number + " AS i"
                                    : "SELECT public.temporary_by_function(" + number + ")");
                    client.temporary = true;
                }
            }
            case 13 -> {
                if (client.locked) {
                    execute(client, "SELECT pg_advisory_unlock_all()");
                    client.locked = false;
                } else if (mayPin) {
                    String function = random.nextBoolean() ? "pg_advisory_lock" : "public.lock_by_function";
                    execute(client, "SELECT " + function + "(" + number++ + ")");
                    client.locked = true;
                }
            }
            case 14 -> {
                if (client.listening) {
                    execute(client, "UNLISTEN *");
                    client.listening = false;
                } else if (mayPin) {
                    execute(client, "LISTEN channel_" + index);
                    client.listening = true;
                }
            }
            case 15 -> {
                String name = "p" + random.nextInt(3);
                if (client.prepared.remove(name) != null) {
                    execute(client, "DEALLOCATE " + name);
                } else {
                    client.prepared.put(name, number);
                    execute(client, "PREPARE " + name + " AS SELECT " + number++);
                }
            }
            case 16, 17 -> {
                int add = random.nextInt(4);
                PreparedStatement statement = client.statements.get(add);
                if (statement == null) {
                    statement = client.connection.prepareStatement("SELECT ? + " + add);
                    client.statements.put(add, statement);
                }
                statement.setInt(1, number);
                try (ResultSet rows = statement.executeQuery()) {
                    assertTrue(rows.next());
                    assertEquals(number + add, rows.getInt(1));
                }
            }
            case 18 -> {
                // An extension's own setting, by its own function.
                client.threshold = "0." + (1 + random.nextInt(9));
                execute(client, "SELECT public.set_limit(" + client.threshold + ")");
            }
            case 19 -> {
                if (!client.transaction && random.nextInt(3) == 0) {
                    execute(client, "DISCARD ALL");
                    client.path = client.basePath;
                    client.custom.clear();
                    client.threshold = "0.3";
                    client.temporary = false;
                    client.locked = false;
                    client.listening = false;
                    client.prepared.clear();
                }
            }
            case 20 -> {
                if (random.nextInt(3) == 0) {
                    client.connection.close();
                    clients.set(index, connect());
                }
            }
            default -> {}
        }
        if (!client.failed && clients.get(index) == client) {
            check(index, client);
        }
    }

    private static void begin(Client client) throws SQLException {
        execute(client, "BEGIN");
        client.transaction = true;
        client.pathAtBegin = client.path;
        client.customAtBegin = Map.copyOf(client.custom);
        client.thresholdAtBegin = client.threshold;
        client.temporaryAtBegin = client.temporary;
        client.listeningAtBegin = client.listening;
    }

    private static void commit(Client client) throws SQLException {
        execute(client, "COMMIT");
        client.transaction = false;
        client.local.clear();
    }

    /** Prepared statements and advisory locks are no part of a transaction. */
    private static void rolledBack(Client client) {
        client.transaction = false;
        client.failed = false;
        client.path = client.pathAtBegin;
        client.custom = new HashMap<>(client.customAtBegin);
        client.local.clear();
        client.threshold = client.thresholdAtBegin;
        client.temporary = client.temporaryAtBegin;
        client.listening = client.listeningAtBegin;
    }

    private String name() {
        if (random.nextInt(10) == 0) {
            names.set(random.nextInt(names.size()), "leak" + random.nextInt(5) + ".ñ" + number++);
        }
        return names.get(random.nextInt(names.size()));
    }

    private void setCustom(Client client) throws SQLException {
        String name = name();
        String value = "v'" + random.nextInt(1_000);
        switch (random.nextInt(5)) {
            case 0 -> call(client, "SELECT set_config(?, ?, false)", name, value);
            case 1 -> call(client, "SELECT public.put(?, ?)", name, value);
            case 2 -> call(client, "CALL public.put_by_call(?, ?)", name, value);
            case 3 -> call(client, "INSERT INTO public.leak_triggered VALUES (?, ?)", name, value);
            default ->
                execute(
                        client,
                        "DO $do$ BEGIN PERFORM set_config('%s', '%s', false); END $do$"
                                .formatted(name, value.replace("'", "''")));
        }
        client.set(name, value, false);
    }

    private void setPath(Client client, String before, String after) throws SQLException {
        client.path = PATHS.get(random.nextInt(PATHS.size()));
        execute(client, before + client.path + after);
    }

    /** Reads all state in one query, because the round trips of the checks take most of the test's time. */
    private void check(int index, Client client) throws SQLException {
        Map<String, @Nullable String> expected = new LinkedHashMap<>();
        expected.put("current_setting('search_path')", client.path);
        for (String name : names) {
            expected.put("current_setting('" + name + "', true)", client.shown(name));
        }
        expected.put("public.show_limit()", client.threshold);
        expected.put(TEMPORARY_TABLES, client.temporary ? "1" : "0");
        expected.put(ADVISORY_LOCKS, client.locked ? "1" : "0");
        // Both LISTEN and UNLISTEN wait for the commit.
        boolean listening = client.transaction ? client.listeningAtBegin : client.listening;
        expected.put(CHANNELS, listening ? "channel_" + index : "");
        expected.put(SQL_STATEMENTS, String.valueOf(client.prepared.size()));
        try (Statement statement = client.connection.createStatement();
                ResultSet row = statement.executeQuery("SELECT " + String.join(", ", expected.keySet()))) {
            assertTrue(row.next());
            int column = 1;
            for (Map.Entry<String, @Nullable String> value : expected.entrySet()) {
                assertEquals(value.getValue(), row.getString(column++), value.getKey());
            }
        }
        for (Map.Entry<String, Integer> prepared : client.prepared.entrySet()) {
            assertEquals(String.valueOf(prepared.getValue()), query(client, "EXECUTE " + prepared.getKey()));
        }
    }

    private static void execute(Client client, String sql) throws SQLException {
        try (Statement statement = client.connection.createStatement()) {
            statement.execute(sql);
        }
    }

    private static void call(Client client, String sql, String name, String value) throws SQLException {
        try (PreparedStatement statement = client.connection.prepareStatement(sql)) {
            statement.setString(1, name);
            statement.setString(2, value);
            statement.execute();
        }
    }

    private static @Nullable String query(Client client, String sql) throws SQLException {
        try (Statement statement = client.connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            assertTrue(rows.next());
            return rows.getString(1);
        }
    }
}
