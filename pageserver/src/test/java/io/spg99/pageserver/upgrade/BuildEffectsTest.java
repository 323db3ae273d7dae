package io.spg99.pageserver.upgrade;

import static io.spg99.pageserver.Workload.ask;
import static io.spg99.pageserver.Workload.run;
import static io.spg99.storage.agent.BuildEffects.Kind.AFFECTED_INDEX;
import static io.spg99.storage.agent.BuildEffects.Kind.GENERATED_COLUMN;
import static io.spg99.storage.agent.BuildEffects.Kind.INVALID_INDEX;
import static io.spg99.storage.agent.BuildEffects.Kind.PARTITION_BOUNDS;
import static io.spg99.storage.agent.BuildEffects.Kind.PUBLISHED_TABLE;
import static io.spg99.storage.agent.BuildEffects.Kind.REBUILT_INDEX;
import static io.spg99.storage.agent.BuildEffects.Kind.STORED_WORDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.ClassPathText;
import io.spg99.postgres.PostgresProcess;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.agent.BuildEffects;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Which objects an upgrade or a change of build affects, and how it rebuilds an index, on a stock server. */
class BuildEffectsTest {

    private static final String ICU = "LOCALE_PROVIDER icu ICU_LOCALE 'tr-TR'";
    private static final String BUILT_IN = "LOCALE_PROVIDER builtin BUILTIN_LOCALE 'C.UTF-8' LC_CTYPE 'C.UTF-8'";

    private static final String PLAIN = """
            CREATE SCHEMA tools; GRANT USAGE ON SCHEMA tools TO tenant; CREATE EXTENSION unaccent SCHEMA tools;
            CREATE FUNCTION plain(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql SET work_mem = '1MB'
                AS 'BEGIN RETURN unaccent(t); END';
            CREATE FUNCTION key(t text) RETURNS text IMMUTABLE RETURN plain(t);
            ALTER FUNCTION key OWNER TO tenant;
            CREATE TABLE town (name text); ALTER TABLE town OWNER TO tenant;
            CREATE INDEX town_key ON town (key(name));
            SET search_path = public, tools; INSERT INTO town VALUES ('Köln')""";

    private static RunningPostgres server;
    private static int databases;

    @BeforeAll
    static void start() throws IOException, SQLException {
        TestServers servers = TestServers.shared();
        server = servers.startOnFreePort(servers.initdb("agent", "--encoding=UTF8", "--locale=C"), Map.of());
        try (Connection first = connect("postgres")) {
            run(first, "CREATE ROLE tenant; CREATE ROLE stranger");
        }
    }

    @AfterAll
    static void stop() throws IOException {
        server.stop(PostgresProcess.Stop.IMMEDIATE);
    }

    private static Connection connect(String database) throws SQLException {
        return DriverManager.getConnection(server.jdbcUrl(database) + "?preferQueryMode=simple", "agent", "");
    }

    private static Connection database(String locale, String contents) throws SQLException {
        String name = "d" + ++databases;
        try (Connection first = connect("postgres")) {
            run(first, "CREATE DATABASE %s TEMPLATE template0 STRATEGY file_copy %s".formatted(name, locale));
        }
        Connection connection = connect(name);
        run(connection, contents, "SET search_path = pg_catalog");
        return connection;
    }

    /** The check of an upgrade runs the same query without any rights. */
    private static BuildEffects find(Connection database, boolean isUpgrade, boolean icuChanges) throws SQLException {
        run(database, "SET ROLE stranger");
        BuildEffects effects = new BuildChange(database, "new").findEffects(isUpgrade, icuChanges);
        run(database, "RESET ROLE");
        return effects;
    }

    private static void assertIndexes(Connection database, String prefixes, List<String> found) throws SQLException {
        List<String> expected = AgentStatements.column(
                database,
                "SELECT oid::regclass::text FROM pg_class WHERE relname ~ '^(%s)_' ORDER BY relname"
                        .formatted(prefixes));
        assertNotEquals(List.of(), expected);
        assertEquals(expected, found.stream().sorted().toList());
    }

    private static String kindsOfIndexes() {
        return ClassPathText.read(BuildEffectsTest.class, "kinds-of-indexes.sql");
    }

    @Test
    void givenTheDefaultLocale_thenOnlyIndexesWithAnIcuCollationAreRebuilt() throws SQLException {
        try (Connection database = database(BUILT_IN, kindsOfIndexes())) {
            assertIndexes(database, "icu", find(database, false, true).names(REBUILT_INDEX));
            assertIndexes(database, "icu", find(database, true, true).names(REBUILT_INDEX));
            assertEquals(List.of(), find(database, false, false).all());

            BuildEffects sameIcu = find(database, true, false);
            assertEquals(List.of(), sameIcu.describe());
            assertIndexes(database, "search|default_letters", sameIcu.names(AFFECTED_INDEX));
        }
    }

    @Test
    void givenAnIcuLocale_thenNoIndexIsRebuiltThatHasNoTextOrComparesItsBytes() throws SQLException {
        try (Connection database = database(ICU, kindsOfIndexes())) {
            boolean searchUsesIcu = database.getMetaData().getDatabaseMajorVersion() >= 18;
            assertIndexes(
                    database,
                    searchUsesIcu ? "icu|default|search" : "icu|default",
                    find(database, false, true).names(REBUILT_INDEX));
            assertIndexes(
                    database, "icu|default|search", find(database, true, true).names(REBUILT_INDEX));
            assertIndexes(database, "search", find(database, true, false).names(REBUILT_INDEX));
            assertEquals(List.of(), find(database, true, false).names(AFFECTED_INDEX));
        }
    }

    @Test
    void givenAFunctionOfText_thenItsIndexIsRebuiltOnlyIfItCanReachIcu() throws SQLException {
        List<String> index = List.of("public.town_key");
        try (Connection database = database(BUILT_IN, PLAIN)) {
            assertEquals(List.of(), find(database, true, true).names(REBUILT_INDEX));
            assertEquals(index, find(database, true, true).names(AFFECTED_INDEX));

            run(database, """
                    CREATE OR REPLACE FUNCTION public.plain(t text) RETURNS text IMMUTABLE LANGUAGE plpgsql
                    AS 'BEGIN RETURN lower(t COLLATE unicode); END'""");

            assertEquals(index, find(database, false, true).names(REBUILT_INDEX));
        }
    }

    @Test
    void givenAFunctionThatNeedsTheSearchPath_thenItHasThatOnlyWhileItsIndexIsRebuilt() throws SQLException {
        String settings =
                "SELECT string_agg(concat(proname, proconfig), ' ' ORDER BY oid) FROM pg_proc WHERE oid > 16384";
        String file = "SELECT pg_relation_filenode('public.town_key')";
        try (Connection database = database(ICU, PLAIN)) {
            List<String> before = List.of(ask(database, settings), ask(database, file));

            String refusal =
                    String.valueOf(assertThrows(SQLException.class, () -> IndexRebuild.run(database, "public.town_key"))
                            .getMessage());
            assertTrue(refusal.matches("REINDEX INDEX public.town_key: .*needs a search_path.*"), refusal);

            run(database, "ROLLBACK");
            run(database, "ALTER DATABASE " + database.getCatalog() + " SET search_path = public, tools");
            run(database, "ALTER FUNCTION public.key OWNER TO agent");
            assertThrows(SQLException.class, () -> IndexRebuild.run(database, "public.town_key"));

            run(database, "ROLLBACK");
            run(database, "ALTER FUNCTION public.key OWNER TO tenant");
            IndexRebuild.run(database, "public.town_key");

            assertEquals(before.getFirst(), ask(database, settings));
            assertNotEquals(before.getLast(), ask(database, file));
            run(database, "SET search_path = public, tools; SET enable_seqscan = off");
            assertEquals("Köln", ask(database, "SELECT name FROM town WHERE key(name) = 'Koln'"));
        }
    }

    @Test
    void givenStoredResultsOfText_thenThoseAreNamedThatTheNewBuildWouldComputeDifferently() throws SQLException {
        String contents = """
                CREATE DOMAIN document AS tsvector;
                CREATE TABLE town (
                    n int, name text, filled document, saved tsquery[],
                    words tsvector GENERATED ALWAYS AS (to_tsvector('simple', name)) STORED,
                    slug text GENERATED ALWAYS AS (lower(name)) STORED,
                    title text GENERATED ALWAYS AS (name || '!') STORED,
                    twice int GENERATED ALWAYS AS (2 * n) STORED) PARTITION BY RANGE (name);
                CREATE TABLE early PARTITION OF town FOR VALUES FROM ('a') TO ('m') PARTITION BY LIST (name);
                CREATE TABLE late PARTITION OF town DEFAULT PARTITION BY RANGE (n);
                CREATE MATERIALIZED VIEW kept AS SELECT words FROM town;
                CREATE VIEW computed AS SELECT words FROM town""";
        try (Connection icu = database(ICU, contents);
                Connection builtIn = database(BUILT_IN, contents)) {
            BuildEffects effects = find(icu, true, true);

            assertEquals(
                    List.of("public.kept.words", "public.town.filled", "public.town.saved", "public.town.words"),
                    effects.names(STORED_WORDS));
            assertEquals(List.of("public.town.slug"), effects.names(GENERATED_COLUMN));
            assertEquals(List.of("public.town"), effects.names(PARTITION_BOUNDS));
            assertEquals(
                    effects.names(STORED_WORDS),
                    find(icu, true, false).describe().stream()
                            .map(BuildEffect::name)
                            .toList());
            assertEquals(List.of(), find(builtIn, true, true).describe());
        }
    }

    @Test
    void givenPublishedTables_thenThoseAreNamedWhoseIdentityHasAGeneratedColumn() throws SQLException {
        try (Connection database = database(BUILT_IN, """
                CREATE TABLE plain_key (n int PRIMARY KEY, twice int NOT NULL GENERATED ALWAYS AS (2 * n) STORED);
                CREATE TABLE whole (LIKE plain_key INCLUDING ALL); ALTER TABLE whole REPLICA IDENTITY FULL;
                CREATE TABLE keyed (LIKE plain_key INCLUDING GENERATED, PRIMARY KEY (twice));
                CREATE TABLE included (LIKE plain_key INCLUDING GENERATED, PRIMARY KEY (n) INCLUDE (twice));
                CREATE TABLE chosen (LIKE plain_key INCLUDING ALL, UNIQUE (twice));
                ALTER TABLE chosen REPLICA IDENTITY USING INDEX chosen_twice_key;
                CREATE TABLE root (LIKE plain_key INCLUDING ALL) PARTITION BY LIST (n);
                CREATE TABLE leaf PARTITION OF root DEFAULT; ALTER TABLE leaf REPLICA IDENTITY FULL;
                CREATE TABLE inserted (LIKE keyed INCLUDING ALL); CREATE TABLE private (LIKE keyed INCLUDING ALL);
                CREATE PUBLICATION changes FOR TABLE plain_key, whole, keyed, included, chosen, root
                    WITH (publish_via_partition_root);
                CREATE PUBLICATION inserts FOR TABLE inserted WITH (publish = 'insert');
                INSERT INTO whole VALUES (1), (2)""")) {
            assertThrows(
                    SQLException.class,
                    () -> run(database, "CREATE UNIQUE INDEX CONCURRENTLY broken ON public.whole ((n * 0))"));

            BuildEffects effects = find(database, true, false);

            assertEquals(
                    List.of("public.chosen", "public.keyed", "public.leaf", "public.whole"),
                    effects.names(PUBLISHED_TABLE));
            assertEquals(List.of("public.broken"), effects.names(INVALID_INDEX));
            assertEquals(List.of(), find(database, false, true).all());
        }
    }

    @Test
    void givenManyIndexes_thenTheLargestAreListed_andTheRestIsCounted() {
        List<BuildEffect> listed = new BuildEffects(IntStream.rangeClosed(1, 53)
                        .mapToObj(n -> new BuildEffects.Found(REBUILT_INDEX, "i\t" + n, n * (4L << 20), "size"))
                        .toList())
                .describe();

        assertEquals("i 53", listed.getFirst().name());
        assertEquals(
                "The index i 4 (size) is rebuilt while clients wait. The same holds for 3 more (24 MiB in all).",
                listed.getLast().message());
    }

    @Test
    void givenABuildWithoutLz4_thenOnlyIndexesWithLongKeysAreRebuilt() throws SQLException, IOException {
        try (Connection database = database(BUILT_IN, """
                CREATE DOMAIN amount AS numeric(12, 2);
                CREATE TABLE t (id int PRIMARY KEY, a amount UNIQUE, b numeric(9) UNIQUE, c inet UNIQUE, long bytea UNIQUE)""")) {
            boolean lacksLz4 = !ask(
                            database, "SELECT enumvals FROM pg_settings WHERE name = 'default_toast_compression'")
                    .contains("lz4");

            BuildEffects effects = new BuildChange(database, "new").adapt(find(database, false, true), true);

            assertEquals(lacksLz4 ? List.of("public.t_long_key") : List.of(), effects.names(REBUILT_INDEX));
        }
    }
}
