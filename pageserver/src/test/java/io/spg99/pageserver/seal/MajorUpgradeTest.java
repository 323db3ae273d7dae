package io.spg99.pageserver.seal;

import static io.spg99.pageserver.PageserverFixtures.walUploader;
import static io.spg99.pageserver.Workload.ask;
import static io.spg99.pageserver.Workload.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.file.ClassPathText;
import io.spg99.base.file.FileTree;
import io.spg99.base.socket.SocketSecret;
import io.spg99.compute.server.WriterRules;
import io.spg99.compute.sql.DatabaseCtype;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.TestTimelines.Timeline;
import io.spg99.pageserver.prepare.BranchPreparer;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.settings.PageserverSettings;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.origin.Origin;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectRange;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Seals that upgrade a database of the bundled build to PostgreSQL 18, with the real pg_upgrade. */
@Slow.Storage
class MajorUpgradeTest {

    private static final String DATABASE = "postgres";
    private static final String AS_TENANT = "SET SESSION AUTHORIZATION " + TestTimelines.ROLE;

    /** Dumps do not show these. */
    private static final String OWNERS = """
            SELECT string_agg(fact, E'\\n' ORDER BY fact) FROM (
                SELECT concat_ws(' ', extname, extowner::regrole) FROM pg_extension
                UNION ALL SELECT concat_ws(' ', oid, rolname) FROM pg_authid WHERE rolname !~ '^pg_'
                UNION ALL SELECT concat_ws(' ', oid, datname, datistemplate, dathasloginevt, datacl) FROM pg_database
                UNION ALL SELECT concat_ws(' ', tgrelid::regclass, tgfoid::regproc, tgenabled) FROM pg_trigger
                UNION ALL SELECT r::text FROM pg_subscription_rel r
                UNION ALL SELECT slot_name FROM pg_replication_slots
                UNION ALL SELECT concat_ws(' ', pg_describe_object(classid, objid, 0), refobjid::regrole)
                    FROM pg_shdepend WHERE deptype = 'o' OR refobjid = 'readers'::regrole) AS facts (fact)""";

    private static TestTimelines timelines;
    private static RedoWorker worker;
    private static String build;
    private static Timeline source;

    private static String dump;
    private static String owners;
    private static String bigFile;
    private static Manifest patched;
    private static Lsn upgradable;
    private static Lsn withCompositeValues;
    private static Lsn withFailingFunction;
    private static Lsn withObstacles;
    private static Lsn withPrepared;

    @BeforeAll
    static void begin() throws Exception {
        timelines = TestTimelines.withAddedBuilds();
        Path builds = FileTree.makeOpen(timelines.root.resolve("builds"));
        assumeTrue(
                TestServers.link("postgres-18", builds.resolve("new"))
                        && TestServers.link("pgvector", builds.resolve("old")),
                "conda-forge's PostgreSQL 17 and 18 are not installed: run .ci/install");
        build = timelines.builds.preferred(PostgresMajor.V18, name -> true).orElseThrow();
        worker = timelines.redoWorker(timelines.objects).withPatches(() -> true);
        source = timelines.timeline(timelines.newBase(), DATABASE, TimelineBase.CREATION);
        source.start();
        try (Connection agent = source.connect();
                Connection tenant = source.connect()) {
            run(tenant, AS_TENANT);
            fill(agent, tenant);
            bigFile = ask(agent, "SELECT pg_relation_filepath('big')");
            patched = publish(agent);
            dump = dump(source);
            owners = ask(agent, OWNERS);
            upgradable = position(agent);
            run(tenant, "CREATE TYPE pair AS (a int, b int); CREATE TABLE pairs AS SELECT (1, 2)::pair AS stored");
            withCompositeValues = position(agent);
            run(tenant, "DROP TABLE pairs");
            // This divides by zero in a server that has loaded auto_explain.
            run(tenant, """
                    CREATE OR REPLACE FUNCTION definer() RETURNS int IMMUTABLE
                    RETURN 1 / (current_setting('auto_explain.log_min_duration')::int + 1)""");
            withFailingFunction = position(agent);
            run(
                    tenant,
                    "CREATE TYPE language AS (configuration regconfig); CREATE TABLE texts (languages language[])",
                    "CREATE TABLE child () INHERITS (big); ALTER TABLE child ALTER i DROP NOT NULL",
                    "ALTER TABLE notes ADD CONSTRAINT notes_title_not_null CHECK (title IS NOT NULL) NOT VALID",
                    "CREATE COLLATION any_case (provider = icu, locale = 'und-u-ks-level2', deterministic = false)",
                    "CREATE TABLE visit (email text COLLATE any_case PRIMARY KEY, host text REFERENCES visit)",
                    "CREATE SCHEMA binary_upgrade CREATE TABLE skipped ()",
                    "CREATE VIEW syncs AS SELECT wal_sync FROM pg_stat_wal");
            withObstacles = position(agent);
            run(tenant, "BEGIN", "INSERT INTO texts DEFAULT VALUES", "PREPARE TRANSACTION 'open'");
            withPrepared = position(agent);
        }
        source.stop();
        archive(source);
    }

    private static void fill(Connection agent, Connection tenant) throws SQLException {
        run(
                tenant,
                "CREATE TABLE big (i int PRIMARY KEY, n int, v bytea) WITH (fillfactor = 50, autovacuum_enabled = off)",
                "INSERT INTO big SELECT i, 0, sha512(i::text::bytea) FROM generate_series(1, 60000) i",
                "ANALYZE big");
        publish(agent);
        run(tenant, "UPDATE big SET n = 1 WHERE i % 25 = 0", "VACUUM big");
        run(tenant, ClassPathText.read(MajorUpgradeTest.class, "before-upgrade.sql"));
        assertThrows(
                SQLException.class, () -> run(tenant, "CREATE UNIQUE INDEX CONCURRENTLY invalid ON notes (later)"));
        // With logical replication, the tenant's user can create such a publication itself.
        run(
                agent,
                "CREATE PUBLICATION everything FOR ALL TABLES",
                "ALTER PUBLICATION everything OWNER TO " + TestTimelines.ROLE);
        // A closed role has such a label, and a branch has such a subscription.
        run(agent, """
                INSERT INTO pg_shseclabel VALUES ('readers'::regrole, 'pg_authid'::regclass, 'spg99_closed', '');
                INSERT INTO pg_subscription SELECT 90000, min(oid), '0/0', 'detached', 10, false, false, 'f', 'd',
                    false, true, false, false, '', NULL, 'off', '{news}', 'any' FROM pg_database;
                INSERT INTO pg_subscription_rel VALUES (90000, 'big'::regclass, 'd', NULL);
                ALTER SUBSCRIPTION detached OWNER TO readers;
                COMMENT ON SUBSCRIPTION detached IS 'It has no source.'""");
        // The agent adds these functions to the databases of the oldest images.
        run(agent, ClassPathText.read(DatabaseCtype.class, "ctype.sql"));
        // A replay would continue the sequence at a later value.
        run(tenant, "SELECT setval('notes_id_seq', 500)");
    }

    private static Manifest publish(Connection agent) throws SQLException {
        run(agent, "CHECKPOINT");
        Lsn flushed = position(agent);
        Awaitility.await("the quorum position")
                .until(() -> !source.quorumPosition().isBefore(flushed));
        return source.publish(worker, agent);
    }

    private static Lsn position(Connection agent) throws SQLException {
        return Lsn.parse(ask(agent, "SELECT pg_current_wal_flush_lsn()"));
    }

    private static QuorumReply.Prepared archive(Timeline timeline) throws IOException {
        QuorumReply.Prepared ended = timeline.prepare();
        walUploader(timelines.objects, timelines.pageserver)
                .archive(timeline.base, ended.history(), ended.end(), ended.sources());
        return ended;
    }

    @AfterAll
    static void end() throws IOException {
        timelines.close();
    }

    /** The update of amcheck adds a function, on which the owner gets a right. */
    private static String dump(Timeline timeline) throws IOException {
        List<String> command = List.of(
                timelines.builds.named(build).program("pg_dumpall").toString(),
                "--restrict-key=same",
                "--host=" + timeline.socket().getParent(),
                "--port=" + timeline.socket().toString().replaceAll(".*\\.", ""),
                "--username=" + AgentSession.SUPERUSER);
        return Programs.run(command, Map.of("PGPASSWORD", SocketSecret.of(timeline.socket())), "", HANG)
                .replaceAll("(?m)^(--.*|GRANT .*gin_index_check.*)?\n", "");
    }

    private static SealRequest upgrade(Timeline from, Lsn at, String to) {
        return request(from.image, from.base, at, Optional.of(to));
    }

    private static SealRequest request(String image, TimelineBase from, Lsn at, Optional<String> to) {
        return new SealRequest(
                TestTimelines.newId(),
                image,
                from,
                new SealRequest.Cut(at, Optional.of(at), Optional.empty()),
                Lsn.ZERO,
                SealRequest.Contents.UNCHANGED,
                new TimelineOwner("id", "tenant", DATABASE),
                to,
                Optional.empty());
    }

    private static Sealed seal(SealRequest request, ObjectStore objects) throws IOException {
        WriterRules rules = new WriterRules(timelines.binaries, timelines.images, ConfigFactory.load());
        return timelines
                .sealer(timelines.binaries, objects)
                .with(new BranchPreparer(rules, HANG))
                .seal(request);
    }

    private static void assertRefused(SealRequest request, String... reasons) throws IOException {
        String message = String.valueOf(assertThrows(SealRefusedException.class, () -> seal(request, timelines.objects))
                .getMessage());
        for (String reason : reasons) {
            assertTrue(message.contains(reason), message);
        }
        assertEquals(Optional.empty(), Origin.read(timelines.objects, request.timeline()));
        assertEquals(List.of(), FileTree.children(timelines.root.resolve("seals")));
    }

    @Test
    @Ci
    void anUpgradeKeepsEverything_readsNoTable_andRunsNoCodeOfTheTenantAsASuperuser() throws Exception {
        // Every seal checks the newest layers of its source, but not those which that source has inherited.
        TimelineBase restored = seal(
                        request(source.image, source.base, upgradable, Optional.empty()), timelines.objects)
                .base();
        SealRequest request = request(source.image, restored, restored.end(), Optional.of(build))
                .withLibraries(List.of("auto_explain"));
        AtomicLong read = new AtomicLong();

        Sealed sealed = seal(request, countingSourceReads(read));

        long tableBytes = patched.file(bigFile).orElseThrow().size();
        assertTrue(read.get() < tableBytes / 9, "read=" + read + " table=" + tableBytes);
        assertTrue(Origin.read(timelines.objects, request.timeline())
                .orElseThrow()
                .first()
                .file("spg99_patches/" + bigFile)
                .isPresent());
        assertEquals(List.of("public.notes_trigrams", "public.notes_words"), sealed.affectedIndexes());
        assertEquals(
                List.of(
                        "published_table public.articles",
                        "invalid_index public.invalid",
                        "extension pg_stat_statements",
                        "rebuilt_index public.computed_text",
                        "rebuilt_index public.notes_icu",
                        "rebuilt_index public.towns_similar"),
                sealed.effects().stream()
                        .map(effect -> effect.kind() + " " + effect.name())
                        .toList());
        assertTrue(sealed.effects().get(2).message().contains("view slow depends on"), sealed::toString);
        Sealed again = seal(request, timelines.objects);
        assertEquals(sealed.affectedIndexes(), again.affectedIndexes());
        assertEquals(sealed.effects(), again.effects());
        Timeline upgraded = timelines.timeline(sealed.base(), DATABASE, TimelineBase.CREATION);
        upgraded.image = sealed.image();
        upgraded.start();
        assertIterableEquals(dump.lines().toList(), dump(upgraded).lines().toList());
        try (Connection connection = upgraded.connect()) {
            assertEquals(owners, ask(connection, OWNERS));
            assertIsReadyForUse(connection);
        }
        upgraded.kill();
        QuorumReply.Prepared ended = archive(upgraded);
        assertRefused(
                upgrade(upgraded, ended.end(), PostgresBuilds.BUNDLED), "PostgreSQL 17 cannot read the data of 18");
    }

    private static ObjectStore countingSourceReads(AtomicLong bytes) {
        return new ForwardingObjectStore(timelines.objects) {
            @Override
            public List<byte[]> read(List<ObjectRange> ranges) throws IOException {
                ranges.stream()
                        .filter(range ->
                                range.key().contains(source.base.timeline().value()))
                        .forEach(range -> bytes.addAndGet(range.length()));
                return super.read(ranges);
            }
        };
    }

    private static void assertIsReadyForUse(Connection connection) throws SQLException {
        assertEquals("7", ask(connection, "SELECT uuid_extract_version(uuidv7())"));
        assertEquals(
                "{pg_stat_statements}",
                ask(
                        connection,
                        "SELECT array_agg(name) FROM pg_available_extensions WHERE installed_version <> default_version"));
        assertEquals(
                "42P10",
                assertThrows(SQLException.class, () -> run(connection, "UPDATE articles SET n = 1"))
                        .getSQLState());
        assertEquals("big computed notes parts_one titles towns", ask(connection, """
                SELECT string_agg(DISTINCT tablename, ' ') FROM pg_stats
                WHERE tablename IN ('big', 'computed', 'notes', 'parts_one', 'titles', 'towns')"""));
        assertEquals("1", ask(connection, "SELECT count(n_distinct) FROM pg_stats_ext"));
        assertEquals("0", ask(connection, "SELECT count(*) FROM spg99.renew_ctype()"));
        // This check has no search path either.
        run(connection, "ALTER FUNCTION similar_to_a SET search_path = public");
        run(connection, "SELECT bt_index_check(oid, true) FROM pg_class WHERE relam = 403 AND relkind = 'i'");
        assertEquals(
                "0",
                ask(
                        connection,
                        "SELECT count(*) FROM pg_class, verify_heapam(oid, check_toast => true) WHERE relam = 2"));
        run(connection, AS_TENANT, "INSERT INTO scratch DEFAULT VALUES", "SELECT gin_index_check('notes_words')");
        assertEquals(
                "23514",
                assertThrows(SQLException.class, () -> run(connection, "INSERT INTO parts VALUES (0)"))
                        .getSQLState());
    }

    @Test
    void aFailureOfPgUpgradeNamesItsObject_andLeavesNothing() throws IOException {
        assertRefused(
                upgrade(source, withFailingFunction, build).withLibraries(List.of("auto_explain")),
                "pg_upgrade has failed at INDEX computed_n: division by zero");
        assertRefused(
                upgrade(source, upgradable, build).withLibraries(List.of("pgaudit")),
                "the library pgaudit is not installed for PostgreSQL 18");
    }

    @Test
    void whatAnUpgradeCannotKeepIsRefusedWithItsRemedy() throws IOException {
        assertRefused(
                upgrade(source, withObstacles, build),
                "public.texts.languages has the type",
                "public.child.i allows NULL",
                "constraint notes_title_not_null",
                "foreign key visit_host_fkey of public.visit",
                "schema binary_upgrade",
                "public.syncs uses pg_stat_wal.wal_sync");
        assertRefused(upgrade(source, withPrepared, build), "prepared transactions", "open");
    }

    /** The tests' PostgreSQL 18 is older than 18.7. */
    @Test
    void compositeValuesKeepADatabaseFromABuildWithoutColumnVersions() throws IOException {
        assertRefused(upgrade(source, withCompositeValues, build), "(public.pairs.stored)", "18.7 or newer");
    }

    @Test
    void aStepThatRunsOutOfTimeIsNotRepeated() throws IOException {
        Sealer hurried = timelines.sealer(
                timelines.binaries,
                timelines.objects,
                PageserverSettings.defaults().withRedoDeadline(Duration.ofNanos(1)));

        String message = String.valueOf(assertThrows(
                        SealRefusedException.class,
                        () -> hurried.seal(upgrade(source, upgradable, PostgresBuilds.BUNDLED)))
                .getMessage());

        assertTrue(message.contains("has run out of time"), message);
    }

    @Test
    void withoutAllProgramsOfTheOldVersion_anUpgradeNamesTheCommandThatAddsThem() throws IOException {
        Path old = timelines.root.resolve("builds/old");
        Path hidden = Files.move(old, old.resolveSibling(".old"));
        try {
            assertRefused(upgrade(source, upgradable, build), "'spg99 postgres add' on each Pageserver");
        } finally {
            Files.move(hidden, old);
        }
    }
}
