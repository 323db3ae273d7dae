package io.spg99.pageserver.prepare;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.compute.server.WriterRules;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.seal.Sealer;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.origin.Origin;
import io.spg99.storage.history.Preparation;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A preparation that fails in real PostgreSQL leaves no timeline, and its reason quotes no row. */
@Slow.Storage
class FailedPreparationTest {

    /** The value is not in the text of the script. */
    private static final String ROW = "CREATE TABLE t (v text PRIMARY KEY); INSERT INTO t VALUES ('hid' || 'den');\n";

    private static final String ENDLESS =
            "DO $$ BEGIN LOOP BEGIN RAISE NOTICE '%', repeat('x', 100000); EXCEPTION WHEN query_canceled THEN END; END LOOP; END $$";

    private static final long MAX_STORAGE_BYTES = 9_000_000;

    private static TestTimelines timelines;
    private static Sealer sealer;

    @BeforeAll
    static void begin() throws Exception {
        timelines = new TestTimelines();
        sealer = timelines.sealer(timelines.binaries, timelines.objects);
    }

    @AfterAll
    static void end() throws Exception {
        timelines.close();
    }

    private static String refusal(String script, Duration limit) throws IOException {
        return refusal(new Preparation(Optional.empty(), false, Optional.of(script)), limit);
    }

    private static String refusal(Preparation steps, Duration limit) throws IOException {
        TimelineBase source = timelines.images.newBase(TestTimelines.newId());
        SealRequest request = new SealRequest(
                TestTimelines.newId(),
                timelines.images.key(),
                source,
                new SealRequest.Cut(source.end(), Optional.empty(), Optional.empty()),
                Lsn.ZERO,
                SealRequest.Contents.BRANCH,
                new TimelineOwner("id", "tenant", "masked"),
                Optional.empty(),
                Optional.of(new SealRequest.Prepare(steps, "tnt_test", "L1", Optional.empty(), MAX_STORAGE_BYTES)));
        Sealer preparing = sealer.with(
                new BranchPreparer(new WriterRules(timelines.binaries, timelines.images, ConfigFactory.load()), limit));

        SealRefusedException refused = assertThrows(SealRefusedException.class, () -> preparing.seal(request));

        assertFalse(timelines.objects.exists(Origin.key(request.timeline())));
        assertFalse(Files.exists(
                timelines.root.resolve("seals").resolve(request.timeline().value())));
        return String.valueOf(refused.getMessage());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            UPDATE t SET w = 1 | line 2 with SQLSTATE 42703: column "w" of relation "t" does not exist
            DO $$ BEGIN UPDATE t SET v = mask(v); END $$ | function mask(text) does not exist
            TRUNCATE missing | relation "missing" does not exist
            INSERT INTO t TABLE t | violates unique constraint "t_pkey"
            DO $$ BEGIN RAISE 'rows are left'; END $$ | rows are left
            UPDATE t SET v = md5('hidden | unterminated quoted string
            SELECT v::regclass FROM t | 42P01
            DO $$ BEGIN EXECUTE (TABLE t); END $$ | 42601
            DO $$ BEGIN RAISE unique_violation USING MESSAGE = (TABLE t); END $$ | 23505
            ALTER TABLE t ENABLE ROW LEVEL SECURITY, FORCE ROW LEVEL SECURITY; DELETE FROM t | row-level security
            BEGIN; DELETE FROM t | add COMMIT
            BEGIN; DELETE FROM t; PREPARE TRANSACTION 'p' | prepared transaction
            COPY t FROM STDIN | use INSERT
            SELECT pg_terminate_backend(pg_backend_pid()) | 57P01
            CREATE MATERIALIZED VIEW m AS SELECT v::int FROM t OFFSET 0 LIMIT (SELECT count(*) - 1 FROM t); INSERT INTO t VALUES ('z') | VIEW public.m has failed
            """)
    void givenAScriptThatFails_thenTheReasonNamesTheCauseAndNoValue(String script, String cause) throws IOException {
        String reason = refusal(ROW + script, Duration.ofMinutes(5));

        assertTrue(reason.contains(cause), reason);
        assertFalse(reason.contains("hidden"), reason);
    }

    /** The second script reports what the cleanup after the first one has left. */
    @Test
    void givenAForeignKeyToTheRunsOfJobs_thenTheyKeepTheirRowsAndLoseTheirTexts() throws IOException {
        String first = """
                CREATE EXTENSION pg_cron;
                INSERT INTO cron.job_run_details (command, return_message, status) VALUES ('hidden', 'hidden', 'failed');
                CREATE TABLE alert AS SELECT 1::bigint AS run, pg_relation_filenode('cron.job_run_details') AS file;
                ALTER TABLE alert ADD FOREIGN KEY (run) REFERENCES cron.job_run_details;
                CREATE FUNCTION keep() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN OLD; END';
                CREATE TRIGGER keep BEFORE UPDATE ON cron.job_run_details FOR EACH ROW EXECUTE FUNCTION keep();
                ALTER TABLE cron.job_run_details ADD CHECK (command IS NOT NULL OR current_user = 'tnt_test')""";
        String second = """
                DO $$ BEGIN
                    ASSERT (SELECT (status, command, return_message)::text FROM cron.job_run_details, alert) = '(failed,,)';
                    ASSERT (SELECT file FROM alert) <> pg_relation_filenode('cron.job_run_details');
                    ASSERT NOT EXISTS (SELECT FROM pg_trigger WHERE tgenabled = 'D');
                    RAISE 'all is right';
                END $$""";

        String reason = refusal(new Preparation(Optional.of(first), false, Optional.of(second)), Duration.ofMinutes(5));

        assertTrue(reason.contains("all is right"), reason);
    }

    @Test
    void givenAForeignKeyToTheRunsOfJobs_whenOnlyTheSchemaIsCopied_thenBothTablesAreEmpty() throws IOException {
        String first = """
                CREATE EXTENSION pg_cron; INSERT INTO cron.job_run_details DEFAULT VALUES;
                CREATE TABLE alert (run bigint REFERENCES cron.job_run_details); INSERT INTO alert VALUES (1)""";
        String second = "DO $$ BEGIN ASSERT NOT EXISTS (TABLE cron.job_run_details); RAISE 'all is right'; END $$";

        String reason = refusal(new Preparation(Optional.of(first), true, Optional.of(second)), Duration.ofMinutes(5));

        assertTrue(reason.contains("all is right"), reason);
    }

    @Test
    void givenAScriptFarBeyondTheStorageLimit_thenItIsEndedWhileItRuns() throws IOException {
        String reason = refusal(
                "CREATE TABLE t AS SELECT repeat('x', 1000) FROM generate_series(1, 40000); SELECT pg_sleep(900)",
                Duration.ofMinutes(5));

        assertTrue(reason.matches(".*storage limit: the branch was stopped at .* max_storage_bytes is 9.0 MB"), reason);
    }

    @Test
    void givenAScriptThatIgnoresCancellation_whenTheLimitPasses_thenItIsEnded() throws IOException {
        assertEquals("the preparation has taken longer than its limit of 1 s", refusal(ENDLESS, Duration.ofSeconds(1)));
    }
}
