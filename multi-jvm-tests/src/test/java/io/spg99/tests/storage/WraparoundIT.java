package io.spg99.tests.storage;

import static io.spg99.storage.agent.AgentStatements.column;
import static io.spg99.storage.agent.AgentStatements.execute;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.TransactionAge;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.client.ApiClient;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotFile;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.SharedDev;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Transaction IDs, multixacts and the positions of their members all pass 2^32. */
@Slow.Storage
@ExtendWith(SharedDev.class)
class WraparoundIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";
    private static final String NAME = "wrapping";
    private static final String BRANCH = "wrapped";
    private static final long WRAP = 1L << 32;
    private static final int PAGES_BEFORE_WRAP = 96;

    /** The segments in which the first rows have their status. */
    private static final List<String> OLD_SEGMENTS =
            List.of("pg_multixact/members/14073", "pg_multixact/offsets/FFFE", "pg_xact/0FFD");

    private final DevProcess dev;
    private final ApiClient api;
    private final List<String> expected = new ArrayList<>();

    WraparoundIT(DevProcess dev) {
        this.dev = dev;
        this.api = dev.api();
    }

    @AfterEach
    void deleteDatabases() {
        List.of(BRANCH, NAME).forEach(name -> api.delete(DATABASES + "/" + name + "?force=true&purge=true"));
    }

    @Test
    void givenUnfrozenRows_whenIdsWrapAroundWithSleepsACrashAndABranch_thenExactlyTheCommittedOnesAreVisible()
            throws Exception {
        assertEquals(
                201, api.post(DATABASES, "{\"name\":\"%s\"}".formatted(NAME)).status());
        run("CREATE TABLE t (note text) WITH (autovacuum_enabled = off)");
        approachWrap();
        write("early");
        try (TransactionAge age = new TransactionAge(dev, NAME)) {
            age.addXactPages(PAGES_BEFORE_WRAP - 1);
            age.skipToTransaction(WRAP - 2048);
            age.createMultixacts(2 * TransactionAge.OFFSETS_SEGMENT - 1000);
        }
        run("BEGIN; INSERT INTO t VALUES ('prepared'); PREPARE TRANSACTION 'across'");
        sleep();
        assertEquals(OLD_SEGMENTS, oldSegmentsInSnapshot());
        run("SELECT 1");
        assertFalse(
                Files.exists(WriterAgent.of(dev, NAME).directory().resolve(OLD_SEGMENTS.getFirst())),
                "no query has needed it");
        assertEquals(List.of("0 t t"), counters(), "all three are just before the wraparound");

        write("before");
        crossWrap();
        write("after");
        crash();
        assertRows(dev.connect(NAME));
        run("COMMIT PREPARED 'across'");
        expected.add("prepared");
        assertRows(branch());
        sleep();
        assertRows(dev.connect(NAME));
        assertRows(dev.connect(NAME + ".read"));
        assertEquals(List.of("1 f f"), counters(), "all three have wrapped around");

        sleep();
        try (TransactionAge age = new TransactionAge(dev, NAME)) {
            age.freeze();
        }
        write("last");
        sleep();
        assertEquals(List.of(), oldSegmentsInSnapshot());
        assertRows(dev.connect(NAME));
    }

    /** PostgreSQL compares IDs that are less than 2^31 apart, so this takes three steps. */
    private void approachWrap() throws IOException, SQLException {
        try (TransactionAge age = new TransactionAge(dev, NAME)) {
            age.createMultixacts(1);
            for (long end : List.of(WRAP / 8 * 3, WRAP / 8 * 6, WRAP)) {
                age.skipToTransaction(end - (long) PAGES_BEFORE_WRAP * TransactionAge.XACT_PAGE);
                age.skipToMultixact(end - 2 * TransactionAge.OFFSETS_SEGMENT, end - 4 * TransactionAge.OFFSETS_SEGMENT);
                age.freeze();
            }
        }
    }

    /** These are ordinary transactions. Each shares a lock with another session, which takes a multixact. */
    private void crossWrap() throws SQLException {
        try (Connection locker = dev.connect(NAME)) {
            execute(locker, "BEGIN; SELECT FROM t WHERE note = 'before inserted' FOR KEY SHARE");
            run("""
                    DO $$ BEGIN FOR i IN 1..3000 LOOP
                        PERFORM FROM t WHERE note = 'before inserted' FOR KEY SHARE; ROLLBACK;
                    END LOOP; END $$""");
            execute(locker, "COMMIT");
        }
    }

    /** Snapshots have no hint bits, so only pg_xact and pg_multixact can tell which of these versions are visible. */
    private void write(String round) throws SQLException {
        run("INSERT INTO t VALUES ('%1$s inserted'), ('%1$s replaced')".formatted(round));
        try (Connection locker = dev.connect(NAME)) {
            execute(locker, "BEGIN; SELECT FROM t WHERE note LIKE '%s%%' FOR KEY SHARE".formatted(round));
            run("BEGIN; UPDATE t SET note = 'aborted' WHERE note = '%s inserted'; ROLLBACK".formatted(round));
            run("UPDATE t SET note = '%1$s updated' WHERE note = '%1$s replaced'".formatted(round));
            execute(locker, "COMMIT");
        }
        expected.addAll(List.of(round + " inserted", round + " updated"));
    }

    private void crash() {
        JsonNode before = api.database("demo", NAME);
        long postmaster =
                PostgresProcesses.postmaster(dev.data(), before.path("id").asText());
        assertTrue(ProcessHandle.of(postmaster).orElseThrow().destroyForcibly());
        api.awaitDatabase(
                "demo",
                NAME,
                WaitLimits.HANG,
                now -> !now.path("generation").equals(before.path("generation"))
                        || !now.path("state").equals(before.path("state")));
    }

    private Connection branch() throws SQLException {
        ApiClient.Answer made =
                api.post(DATABASES, "{\"name\":\"%s\",\"from\":{\"database\":\"%s\"}}".formatted(BRANCH, NAME));
        assertEquals(201, made.status(), made::toString);
        api.awaitDatabase(
                "demo",
                BRANCH,
                WaitLimits.HANG,
                now -> !now.path("state").asText().equals("creating"));
        String[] login =
                URI.create(made.body().path("dsn").asText()).getUserInfo().split(":", 2);
        return DriverManager.getConnection(dev.jdbcUrl(BRANCH), login[0], login[1]);
    }

    private void sleep() {
        api.stop("demo", NAME);
        api.awaitSnapshot("demo", NAME, WaitLimits.HANG);
    }

    private void run(String sql) throws SQLException {
        try (Connection connection = dev.connect(NAME)) {
            execute(connection, sql);
        }
    }

    private void assertRows(Connection connection) throws SQLException {
        try (connection) {
            assertEquals(expected.stream().sorted().toList(), column(connection, "SELECT note FROM t ORDER BY note"));
        }
    }

    /** Returns the epoch at the last checkpoint, and whether the next multixact and member were near 2^32. */
    private List<String> counters() throws IOException, SQLException {
        try (Connection connection = WriterAgent.of(dev, NAME).connect(NAME)) {
            return column(connection, """
                    SELECT concat_ws(' ', split_part(next_xid, ':', 1), next_multixact_id::text::bigint > 4e9,
                        next_multi_offset::text::bigint > 4e9)
                    FROM pg_control_checkpoint()""");
        }
    }

    private List<String> oldSegmentsInSnapshot() throws IOException {
        TimelineId timeline =
                new TimelineId(api.database("demo", NAME).path("timeline_id").asText());
        SnapshotStore store = new SnapshotStore(new LocalObjectStore(dev.data().resolve("objects")), timeline);
        return store.newest().orElseThrow().files().stream()
                .map(SnapshotFile::path)
                .filter(OLD_SEGMENTS::contains)
                .toList();
    }
}
