package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationEvent.Login;
import io.spg99.compute.generation.GenerationEvent.Logins;
import io.spg99.compute.role.RoleCatalog;
import io.spg99.compute.role.SharedRoles;
import io.spg99.compute.role.SharingLevel;
import io.spg99.compute.server.ComputeNode;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.compute.sql.LoginReader;
import io.spg99.compute.sql.LoginScope;
import io.spg99.compute.testing.TestClients;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.RoleLogin;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.Slow;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.FutureTask;
import java.util.function.Function;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.FishingOutcomes;
import org.apache.pekko.serialization.SerializationExtension;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a statement has answered, the catalog has the logins that {@code pg_authid} has. The test is the catalog. */
@Slow.Sql
class LoginSyncTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final int ARTERY_FRAME_BYTES = 256 * 1024;

    /** No generation sends this: it marks the end of a statement among the events. */
    private static final GenerationEvent ANSWERED = new GenerationEvent.InLine(0);

    private final TestDatabase database = new TestDatabase(KIT);
    private final TreeMap<String, Login> catalog = new TreeMap<>();

    /** The batches that came during the last statement. */
    private final List<Logins> batches = new ArrayList<>();

    private Function<Logins, GenerationCommand> answer = this::save;

    private TestDatabase.Run generation;
    private Connection owner;
    private Connection agent;
    private Path socket;

    LoginSyncTest() throws Exception {}

    @BeforeEach
    void startFirstGeneration() throws Exception {
        start(2, database.node());
    }

    @AfterEach
    void stop() throws Exception {
        owner.close();
        agent.close();
        assertTrue(generation.stop().orderly());
    }

    @AfterAll
    static void stopKit() {
        KIT.shutdownTestKit();
    }

    @Test
    void givenAnyWayToChangeARole_whenItIsCommitted_thenTheCatalogHasTheChange() throws Exception {
        assertEquals(
                List.of("role \"a\" logs in as user \"a.tnt_test\", or as \"a\" unless another tenant uses that name"),
                execute("CREATE USER a PASSWORD 'x'"));
        assertLogins("a");
        assertLoginsAfter("CREATE GROUP b LOGIN PASSWORD 'x'", "a b");
        assertEquals(List.of(LoginScope.named(List.of("b"))), scopes(), "only the change is sent");
        assertLoginsAfter("CREATE ROLE c PASSWORD 'x'; CREATE USER d", "a b");
        assertEquals(List.of(), batches);
        assertLoginsAfter("ALTER USER c LOGIN; ALTER ROLE d PASSWORD 'x'", "a b c d");
        assertLoginsAfter("ALTER GROUP b RENAME TO \"é, \"\"{b}\n\"", "a c d é, \"{b}\n");
        assertLoginsAfter("DROP GROUP \"é, \"\"{b}\n\"; ALTER ROLE c NOLOGIN; ALTER USER d PASSWORD NULL", "a");
        assertLoginsAfter("BEGIN; DROP USER a; CREATE USER e PASSWORD 'x'; ROLLBACK", "a");
        assertEquals(List.of(), batches);
        assertLoginsAfter("BEGIN; ALTER ROLE c LOGIN; SAVEPOINT s; DROP USER a; ROLLBACK TO s; COMMIT", "a c");
        assertLoginsAfter("""
                DO $$BEGIN
                    CREATE USER e PASSWORD 'x';
                    BEGIN CREATE USER f PASSWORD 'x'; RAISE 'undo'; EXCEPTION WHEN raise_exception THEN END;
                    COMMIT;
                    DROP USER c;
                END$$""", "a e");
        execute("CREATE FUNCTION leave() RETURNS void LANGUAGE sql AS 'DROP USER e'");
        assertLoginsAfter("SELECT leave()", "a");

        String verifier = login("a").verifier();
        execute("SET ROLE a; ALTER ROLE CURRENT_USER PASSWORD 'y'; RESET ROLE");
        assertNotEquals(verifier, login("a").verifier());
        execute("ALTER USER a VALID UNTIL '2100-01-01 00:00:00.9+00'");
        assertEquals(Optional.of(4_102_444_800L), login("a").validUntil());
        execute("ALTER USER a VALID UNTIL '-infinity'");
        assertEquals(Optional.of(0L), login("a").validUntil());
        execute("ALTER USER a VALID UNTIL 'infinity'");
        assertEquals(Optional.empty(), login("a").validUntil());
        List<String> warnings = execute("ALTER USER a PASSWORD 'md5" + "0".repeat(32) + "'");
        assertTrue(warnings.getLast().startsWith("role \"a\" cannot log in"), warnings::toString);
        assertLogins("");
    }

    @Test
    void givenPreparedTransactions_whenALaterGenerationCommitsThem_thenTheCatalogHasTheChange() throws Exception {
        assertLoginsAfter("BEGIN; CREATE USER a PASSWORD 'x'; PREPARE TRANSACTION 'a'", "");
        assertLoginsAfter("BEGIN; CREATE USER b PASSWORD 'x'; PREPARE TRANSACTION 'b'", "");
        execute("BEGIN; CREATE TABLE t (); PREPARE TRANSACTION 'no role'");
        stop();
        start(3);

        assertLoginsAfter("CREATE USER c PASSWORD 'x'", "c");
        assertLoginsAfter("COMMIT PREPARED 'a'", "a c");
        assertLoginsAfter("ROLLBACK PREPARED 'b'", "a c");
        assertLoginsAfter("COMMIT PREPARED 'no role'", "a c");
        assertEquals(List.of(), batches);
    }

    @Test
    void givenAnEnabledSubscription_whenAWriterStarts_thenItsWorkersWaitForTheFirstAnswer() throws Exception {
        String launchers = "SELECT count(*) FROM pg_stat_activity WHERE backend_type = 'logical replication launcher'";
        try (ServerSocket source = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            generation.node.allowSources(new SourcePolicy(
                    SourcePolicy.Purpose.SUBSCRIPTION, source.getLocalSocketAddress()::equals, any -> false));
            execute(
                    "CREATE SUBSCRIPTION s CONNECTION 'host=127.0.0.1 port=%d password=x' PUBLICATION p WITH (connect = false)"
                            .formatted(source.getLocalPort()));
            execute("ALTER SUBSCRIPTION s ENABLE");
            source.setSoTimeout((int) HANG.toMillis());
            source.accept().close();
            stop();
        }
        start(3);

        Logins first = (Logins) generation
                .owner
                .fishForMessage(
                        HANG,
                        event -> event instanceof Logins
                                ? FishingOutcomes.complete()
                                : FishingOutcomes.continueAndIgnore())
                .getLast();
        assertTrue(first.subscribed());
        // A process that was started before this connection would be listed.
        try (Connection later = AgentSession.open(socket, HANG)) {
            assertEquals("0", TestClients.ask(later, launchers));
        }

        generation.actor.tell(first.answer(false));
        Awaitility.await().until(() -> TestClients.ask(agent, launchers).equals("1"));
    }

    @Test
    void givenAWakeWithoutTheCatalog_thenNoClientOfASharedRoleGetsInUntilItAnswers() throws Exception {
        execute("CREATE USER shared PASSWORD 'x'; CREATE USER own PASSWORD 'x'; CREATE USER silent");
        run(
                agent,
                "CREATE SCHEMA spg99_roles; CREATE TABLE " + RoleLogin.MARKS + " (role, id, agreed) AS"
                        + " SELECT 'shared'::regrole::oid, 'other/1', '{\"name\": \"shared\"}'");
        stop();
        SilentCatalog roles = new SilentCatalog();
        ComputeNode node = database.node();
        node.roles().use(roles);
        WriterAddress writer = start(3, node);

        assertEquals(List.of("28000", "own", "28000"), logInAs(writer, "shared", "own", "silent"));

        roles.answers = true;
        assertTrue(node.roles()
                .sync(database.id, SharedRoles.Request.NONE)
                .toCompletableFuture()
                .get());
        assertEquals(List.of("own", "silent"), logInAs(writer, "own", "silent"));
    }

    /** Returns each session's user, or the SQLSTATE of its refusal. */
    private List<String> logInAs(WriterAddress writer, String... roles) {
        List<String> outcomes = new ArrayList<>();
        for (String role : roles) {
            try (Connection client = TestClients.connect(writer, database.platform.gateway(), database.name, role)) {
                outcomes.add(TestClients.ask(client, "SELECT session_user"));
            } catch (SQLException refused) {
                outcomes.add(String.valueOf(refused.getSQLState()));
            }
        }
        return outcomes;
    }

    /** It has no shared role left, and fails until it {@link #answers}. */
    private static final class SilentCatalog implements RoleCatalog {
        private static final Status STATUS =
                new Status(SharingLevel.REPORTS, false, false, "", "1", "", Optional.empty(), false);

        volatile boolean answers;

        private <T> CompletionStage<T> answer(T value) {
            return answers
                    ? CompletableFuture.completedStage(value)
                    : CompletableFuture.failedStage(new SQLException("the catalog is down"));
        }

        @Override
        public CompletionStage<Map<String, Status>> status(Collection<String> databaseIds) {
            return answer(Map.of(databaseIds.iterator().next(), STATUS));
        }

        @Override
        public CompletionStage<Optional<Wanted>> wanted(String databaseId) {
            return answer(Optional.of(new Wanted(STATUS, List.of(), List.of())));
        }

        @Override
        public CompletionStage<Set<String>> known(Collection<String> roleIds) {
            return answer(Set.of());
        }

        @Override
        public CompletionStage<?> change(String databaseId, Changes changes) {
            return answer(true);
        }

        @Override
        public CompletionStage<?> applied(String databaseId, Applied applied) {
            return answer(true);
        }

        @Override
        public CompletionStage<?> replaced(String databaseId, Collection<Long> outdatedLogins) {
            return answer(true);
        }

        @Override
        public CompletionStage<?> announce(String tenantUser) {
            return answer(true);
        }
    }

    @Test
    void givenThousandsOfLogins_thenAllAreSentInMessagesThatFit_andTheRolesHaveALimit() throws Exception {
        // The longest names and verifiers.
        String verifier = "SCRAM-SHA-256$4096:" + "A".repeat(400) + "$" + "B".repeat(43) + "=:" + "C".repeat(43) + "=";
        String create = """
                SET createrole_self_grant = '';
                DO $$BEGIN FOR i IN %d..%d LOOP
                    EXECUTE format('CREATE USER %%I PASSWORD %%L', rpad(i::text, 63, 'x'), '%s');
                END LOOP; END$$""";
        execute(create.formatted(1, 1100, verifier));
        assertEquals(1100, catalog.size());
        execute(create.formatted(1101, 1356, verifier));
        assertEquals(1356, catalog.size());
        assertEquals(1, batches.size());

        run(agent, """
                INSERT INTO pg_authid
                SELECT 1000000 + n, 'filler' || n, false, true, false, false, false, false, false, -1
                FROM generate_series((SELECT count(*)::int FROM pg_authid) + 1, 49999) n""");
        execute("CREATE ROLE last");
        SQLException refused = assertThrows(SQLException.class, () -> run(owner, "CREATE USER more PASSWORD 'x'"));
        assertEquals("54000", refused.getSQLState());
        assertTrue(String.valueOf(refused.getMessage()).contains("at most 50000 roles"), refused::getMessage);
        execute("DROP ROLE last; CREATE USER more PASSWORD 'x'");
        assertEquals(1357, catalog.size());
    }

    @Test
    void givenACatalogThatFails_thenTheBatchIsSentAgain() throws Exception {
        assertLoginsAfter("CREATE USER a PASSWORD 'x'", "a");
        assertLoginsAfter("CREATE USER b PASSWORD 'x'", "a b");

        answer = logins -> {
            boolean fails = logins.logins().size() == 3;
            answer = fails ? this::save : answer;
            return fails ? logins.answer(false) : save(logins);
        };
        List<String> notices = execute("CREATE USER c PASSWORD 'x'");
        assertLogins("a b c");
        assertFalse(notices.toString().contains("not in effect"), notices::toString);
    }

    /** Only a role's name tells the catalog that an undo of a restore must not give that role its login back. */
    @Test
    void givenASessionThatWaitsWhileAllLoginsAreRead_thenItsRolesAreNamedBeforeItContinues(@TempDir Path pgdata)
            throws Exception {
        Path file = Files.writeString(pgdata.resolve("spg99_logins.1"), "dropped\0");

        LoginReader.Batch all = LoginReader.read(agent, pgdata, LoginReader.Position.BEGINNING, () -> {});
        LoginReader.Batch named = LoginReader.read(agent, pgdata, all.next().orElseThrow(), () -> {});

        assertEquals(LoginScope.ALL, all.scope());
        assertEquals(LoginScope.named(List.of("dropped")), named.scope());
        assertEquals(List.of(file), named.files());
        assertEquals(Optional.empty(), named.next());
    }

    private void start(int number) throws Exception {
        start(number, database.node());
    }

    private WriterAddress start(int number, ComputeNode node) throws Exception {
        generation = database.start(number, node);
        var writer = generation.configured().writer();
        owner = database.connect(writer);
        socket = writer.socket().orElseThrow();
        agent = AgentSession.open(socket, HANG);
        return writer;
    }

    /** Answers the generation's batches until the statement has ended. Returns the statement's notices. */
    private List<String> execute(String sql) throws Exception {
        FutureTask<List<String>> statement = new FutureTask<>(() -> notices(sql));
        Thread.startVirtualThread(() -> {
            statement.run();
            generation.owner.getRef().tell(ANSWERED);
        });
        batches.clear();
        GenerationEvent event;
        do {
            event = generation.owner.receiveMessage();
            if (event instanceof Logins logins) {
                batches.add(logins);
                generation.actor.tell(answer.apply(logins));
            }
        } while (!event.equals(ANSWERED));
        return statement.get();
    }

    private List<String> notices(String sql) throws SQLException {
        List<String> notices = new ArrayList<>();
        try (Statement statement = owner.createStatement()) {
            statement.execute(sql);
            for (SQLWarning each = statement.getWarnings(); each != null; each = each.getNextWarning()) {
                notices.add(String.valueOf(each.getMessage()));
            }
        }
        return notices;
    }

    private GenerationCommand save(Logins logins) {
        byte[] message =
                SerializationExtension.get(KIT.system()).serialize(logins).get();
        assertTrue(message.length < ARTERY_FRAME_BYTES - 4096, "bytes=" + message.length);
        LoginScope scope = logins.scope();
        scope.roles().forEach(catalog::remove);
        scope.through()
                .map(last -> catalog.subMap(scope.after(), false, last, true))
                .orElse(catalog.tailMap(scope.after(), false))
                .clear();
        logins.logins().forEach(login -> catalog.put(login.role(), login));
        return logins.answer(true);
    }

    private void assertLoginsAfter(String sql, String roles) throws Exception {
        execute(sql);
        assertLogins(roles);
    }

    private void assertLogins(String roles) {
        assertEquals(roles, String.join(" ", catalog.keySet()));
    }

    private Login login(String role) {
        return Objects.requireNonNull(catalog.get(role), role);
    }

    private List<LoginScope> scopes() {
        return batches.stream().map(Logins::scope).toList();
    }
}
