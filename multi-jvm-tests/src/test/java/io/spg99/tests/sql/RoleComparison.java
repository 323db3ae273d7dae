package io.spg99.tests.sql;

import static io.spg99.testrules.Jdbc.execute;
import static io.spg99.testrules.WaitLimits.HANG;
import static io.spg99.tests.sql.StockRoles.APP;
import static io.spg99.tests.sql.StockRoles.MANAGER;
import static io.spg99.tests.sql.StockRoles.POSTGRES;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.harness.DevProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.tests.sql.RoleDifference.Failure;
import io.spg99.tests.sql.RoleStep.Query;
import io.spg99.tests.sql.StockRoles.Login;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.OwnTenant;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.postgresql.util.PSQLException;
import org.postgresql.util.ServerErrorMessage;

/** Takes the same steps in a new tenant and on the stock server, and compares both after each step. */
final class RoleComparison implements AutoCloseable {

    /** The driver then sends several statements as one query, as psql does. */
    static final String DRIVER_OPTIONS = "preferQueryMode=simple&gssEncMode=disable&assumeMinServerVersion=17";

    private static final String OK = "ok";
    private static final String WRONG_PASSWORD = "28P01";
    private static final String DENIED = "42501";
    private static final String GENERATION = "SELECT generation FROM spg99.status";

    private static final String TABLES = "GRANT CREATE ON SCHEMA public TO PUBLIC;"
            + " CREATE TABLE IF NOT EXISTS item (); CREATE TABLE IF NOT EXISTS note ()";

    private static final String RIGHTS = """
            SELECT concat(current_user, ' createdb=', rolcreatedb, ' work_mem=', current_setting('work_mem'),
                ' owner=', pg_has_role('pg_database_owner', 'USAGE'),
                ' create=', has_database_privilege(current_database(), 'CREATE'),
                ' groups=', ARRAY(SELECT rolname FROM pg_roles
                    WHERE rolname IN ('ann', 'bob', 'cy') AND pg_has_role(oid, 'USAGE') ORDER BY 1),
                ' reads=', ARRAY(SELECT name FROM unnest('{item,note}'::text[]) name
                    WHERE has_table_privilege(to_regclass(name), 'SELECT')))
            FROM pg_roles WHERE rolname = current_user""";

    private interface Server {
        Connection connect(Login login) throws SQLException;
    }

    private final OwnTenant tenant;
    private final StockRoles stock;
    private final Random random;
    private final Map<String, Integer> outcomes;
    private final List<String> history = new ArrayList<>();
    private final Map<String, String> passwords = new HashMap<>();
    private final Map<String, String> oldPasswords = new HashMap<>();

    /** The last result on which both servers have agreed. */
    private final Map<Login, String> agreed = new HashMap<>();

    private final Set<String> asleep = new HashSet<>();
    private List<Login> admitted = List.of();
    private int steps;

    /** @param outcomes counts how the queries have ended */
    RoleComparison(DevProcess dev, StockRoles stock, long seed, Map<String, Integer> outcomes) {
        this.tenant = OwnTenant.create(dev);
        this.stock = stock;
        // The first numbers of consecutive seeds would be alike.
        this.random = new Random(new Random(seed).nextLong());
        this.outcomes = outcomes;
    }

    void begin() throws SQLException {
        stock.reset(tenant.user(), tenant.password());
        tenant.put(APP, "{\"shared_roles\":true}");
        send(RoleStep.of(
                asTenant(POSTGRES),
                TABLES,
                "CREATE USER manager CREATEROLE CREATEDB PASSWORD 'one'",
                "CREATE USER ann CREATEDB PASSWORD 'one'"));
        send(RoleStep.of(new Login(MANAGER, "one", POSTGRES), "CREATE USER bob PASSWORD 'two'"));
        send(RoleStep.of(asTenant(APP), TABLES, "CREATE USER web PASSWORD 'one'"));
        take(RoleStep.of(asTenant(APP), "CREATE DATABASE shop OWNER web"));
    }

    Login asTenant(String database) {
        return new Login(tenant.user(), tenant.password(), database);
    }

    int steps() {
        return steps;
    }

    String history() {
        return String.join("\n", history);
    }

    void takeRandomStep() throws SQLException {
        String database = any(stock.databases());
        switch (random.nextInt(24)) {
            case 0, 1, 2 -> sleep(database);
            case 3 -> changeSize(database);
            case 4 -> take(new RoleStep(asTenant(database), List.of(), true));
            case 5, 6, 7, 8, 9, 10 ->
                take(RoleStepChoice.next(random, stock, admitted.isEmpty() ? asTenant(database) : any(admitted)));
            case 11, 12, 13 -> take(RoleStepChoice.next(random, stock, asTenant(POSTGRES)));
            default -> take(RoleStepChoice.next(random, stock, asTenant(database)));
        }
    }

    void take(RoleStep step) throws SQLException {
        steps++;
        List<String> before = stock.databases();
        send(step);
        for (String database : stock.databases()) {
            if (!before.contains(database)) {
                forgetResults(database);
                send(RoleStep.of(asTenant(database), TABLES));
            }
        }
        // A database sleeps through a few steps, so that it gets several changes at once.
        List<String> woken = stock.databases().stream()
                .filter(database -> random.nextInt(4) == 0)
                .toList();
        woken.forEach(asleep::remove);
        compareLogins(role -> step.contains(role) || step.contains("PUBLIC"));
    }

    void finish() {
        asleep.clear();
        compareLogins(role -> true);
    }

    void sleep(String database) {
        note("%d. %s sleeps".formatted(++steps, database));
        tenant.dev().api().stop(tenant.name(), database);
        asleep.add(database);
        forgetResults(database);
    }

    private void forgetResults(String database) {
        agreed.keySet().removeIf(login -> login.database().equals(database));
    }

    private void changeSize(String database) throws SQLException {
        tenant.execute(database, "SELECT");
        String size =
                tenant.get(database).body().path("current_profile").asText().equals("L1") ? "L2" : "L1";
        note("%d. %s gets the size %s".formatted(++steps, database, size));
        ApiClient api = tenant.dev().api();
        ApiClient.Answer answer = api.post(tenant.path(database + "/scale"), "{\"profile\":\"" + size + "\"}");
        assertEquals(2, answer.status() / 100, answer::toString);
        api.awaitDatabase(
                tenant.name(),
                database,
                HANG,
                view -> view.path("state").asText().equals("stopped")
                        || view.path("current_profile").asText().equals(size));
        asleep.remove(database);
        forgetResults(database);
        compareLogins(role -> false);
    }

    private Connection connect(Login login) throws SQLException {
        String user = login.role().equals(tenant.user()) ? login.role() : login.role() + "." + tenant.user();
        return DriverManager.getConnection(
                tenant.dev().jdbcUrl(login.database()) + "&" + DRIVER_OPTIONS, user, login.password());
    }

    private void send(RoleStep step) throws SQLException {
        note("%d. %s in %s".formatted(steps, step.role(), step.database()));
        asleep.remove(step.database());
        try (Connection ours = connect(step.login());
                Connection theirs = stock.connect(step.login())) {
            // Hashing would take most of the test's time. The Gateway explains a refusal only for the usual number.
            execute(theirs, "SET scram_iterations = 1");
            if (random.nextInt(8) > 0) {
                execute(ours, "SET scram_iterations = 1");
            }
            Optional<ProcessHandle> server = step.crashes() ? Optional.of(serverOf(step.database())) : Optional.empty();
            for (Query query : step.queries()) {
                compare(step, query, ours, theirs);
            }
            if (server.isPresent()) {
                kill(step.database(), server.get());
            }
        }
        stock.refresh();
    }

    private void compare(RoleStep step, Query query, Connection ours, Connection theirs) throws SQLException {
        Optional<Failure> failure = attempt(ours, query.sql(), step);
        if (failure.isPresent()) {
            stock.refresh();
        }
        String state = failure.map(Failure::sqlState).orElse(OK);
        Optional<RoleDifference> difference = failure.flatMap(RoleDifference::explaining);
        note("    %s -> %s %s"
                .formatted(query.sql(), state, failure.map(Failure::message).orElse("")));
        outcomes.merge(difference.map(RoleDifference::name).orElse(state), 1, Integer::sum);
        // Any error leaves the stock server's transaction in the same state.
        Optional<Failure> expected = attempt(theirs, difference.isPresent() ? "SELECT 1 / 0" : query.onStock(), step);
        // Of two reasons to refuse a statement, SPG99 may report the missing right first.
        boolean alsoDenied = expected.isPresent()
                && !step.role().equals(tenant.user())
                && failure.filter(error -> error.is(DENIED, "")).isPresent();
        if (difference.isEmpty() && !alsoDenied) {
            assertEquals(
                    expected.map(Failure::sqlState).orElse(OK),
                    state,
                    () -> query.sql()
                            + expected.map(error -> "; stock says: " + error.message())
                                    .orElse(""));
        }
    }

    private Optional<Failure> attempt(Connection connection, String sql, RoleStep step) {
        try (Statement statement = connection.createStatement()) {
            statement.execute(sql);
            for (SQLWarning next = statement.getWarnings(); next != null; next = next.getNextWarning()) {
                String warning = String.valueOf(next.getMessage());
                assertTrue(!warning.contains("is committed, but"), warning);
            }
            return Optional.empty();
        } catch (SQLException e) {
            Optional<ServerErrorMessage> sent =
                    Optional.ofNullable(e instanceof PSQLException known ? known.getServerErrorMessage() : null);
            return Optional.of(new Failure(
                    String.valueOf(e.getSQLState()),
                    sent.map(ServerErrorMessage::getMessage).orElse(e.toString()),
                    sent.map(ServerErrorMessage::getHint).orElse(""),
                    step,
                    stock));
        }
    }

    private ProcessHandle serverOf(String database) throws SQLException {
        try (Connection session = tenant.connect(database)) {
            return ProcessHandle.of(FirstColumn.number(session, "SELECT pg_backend_pid()"))
                    .flatMap(ProcessHandle::parent)
                    .orElseThrow();
        }
    }

    private void kill(String database, ProcessHandle server) throws SQLException {
        note("    its server is killed");
        forgetResults(database);
        long generation = Long.parseLong(tenant.query(database, GENERATION));
        assertTrue(server.destroyForcibly());
        await("the next writer")
                .ignoreExceptionsInstanceOf(SQLException.class)
                .until(() -> Long.parseLong(tenant.query(database, GENERATION)) > generation);
    }

    /**
     * A login through the Gateway takes most of the test's time. So each role is tried on the stock server, and in SPG99
     * if its result there has changed, if the step has named it, or by chance.
     */
    private void compareLogins(Predicate<String> named) {
        List<Login> found = new ArrayList<>();
        Stream.of(StockRoles.OF_POSTGRES, StockRoles.OF_APP, List.of(MANAGER))
                .flatMap(List::stream)
                .filter(role -> stock.exists(role) || named.test(role))
                .forEach(role -> compareLogins(role, named.test(role), found));
        admitted = List.copyOf(found);
    }

    private void compareLogins(String role, boolean named, List<Login> found) {
        Optional<String> right = passwordOnStock(role);
        String before = right.isPresent() ? passwords.put(role, right.get()) : passwords.remove(role);
        if (before != null && !right.equals(Optional.of(before))) {
            oldPasswords.put(role, before);
        }
        List<String> others = RoleStepChoice.PASSWORDS.stream()
                .filter(password -> !right.equals(Optional.of(password)))
                .toList();
        String old = oldPasswords.getOrDefault(role, "");
        String wrong = others.contains(old) && (old.equals(before) || random.nextBoolean()) ? old : any(others);
        for (String database : stock.databases()) {
            if (named || random.nextInt(8) == 0) {
                agreed.keySet()
                        .removeIf(login ->
                                login.role().equals(role) && login.database().equals(database));
                Login refused = new Login(role, wrong, database);
                assertEquals(WRONG_PASSWORD, rights(this::connect, refused), refused::toString);
            }
            right.filter(password -> !asleep.contains(database))
                    .map(password -> new Login(role, password, database))
                    .filter(this::isAdmittedByBoth)
                    .ifPresent(found::add);
        }
    }

    private boolean isAdmittedByBoth(Login login) {
        String expected = rights(stock::connect, login);
        boolean known = stock.isIn(login.database(), login.role()) && expected.equals(agreed.get(login));
        String ours = known ? expected : rights(this::connect, login);
        if (stock.isIn(login.database(), login.role()) || !ours.equals(WRONG_PASSWORD)) {
            assertEquals(expected, ours, login::toString);
            agreed.put(login, ours);
        }
        return ours.startsWith(login.role());
    }

    /** No step revokes {@code CONNECT} on {@code postgres}. */
    private Optional<String> passwordOnStock(String role) {
        return Stream.concat(Stream.ofNullable(passwords.get(role)), RoleStepChoice.PASSWORDS.stream())
                .distinct()
                .filter(password -> !rights(stock::connect, new Login(role, password, POSTGRES))
                        .equals(WRONG_PASSWORD))
                .findFirst();
    }

    /** Returns who the session is and what it may do, or the SQLSTATE of its refusal. */
    private static String rights(Server server, Login login) {
        try (Connection connection = server.connect(login)) {
            return FirstColumn.text(connection, RIGHTS);
        } catch (SQLException e) {
            String state = Objects.requireNonNullElse(e.getSQLState(), "");
            return state.startsWith("28") ? WRONG_PASSWORD : state.equals(DENIED) ? state : e.toString();
        }
    }

    private void note(String line) {
        history.add(line.replace(tenant.user(), "TENANT"));
    }

    private <T> T any(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    @Override
    public void close() {
        tenant.close();
    }
}
