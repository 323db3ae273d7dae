package io.spg99.compute.job;

import io.spg99.base.file.ClassPathText;
import io.spg99.storage.agent.QuietSession;
import java.io.IOException;
import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/** The files of our own extension pg_cron. They replace those of the real one, which would need its background worker. */
public final class CronExtension {

    public static final String NAME = "pg_cron";

    /** These files also run in an extension that an earlier release has created. */
    private static final String[] FUNCTIONS = {
        "schedules.sql", "checks.sql", "functions.sql", "scheduler.sql", "forwards.sql"
    };

    /** A condition on a row {@code e} of pg_extension. Any role may have made a schema of this name beside an old extension. */
    static final String IS_UPDATED = """
            EXISTS (
                SELECT FROM pg_depend JOIN pg_namespace n ON n.oid = objid
                WHERE classid = 'pg_namespace'::regclass AND refobjid = e.oid AND deptype = 'e' AND nspname = 'cron_internal')""";

    private static final String IS_OLD = "SELECT 1 FROM pg_extension e WHERE extname = 'pg_cron' AND NOT " + IS_UPDATED;

    /** Earlier releases have granted these, so a role with BYPASSRLS could change every job. */
    private static final String REVOKE = """
            REVOKE INSERT, UPDATE, DELETE ON cron.job FROM PUBLIC;
            REVOKE USAGE ON SEQUENCE cron.jobid_seq FROM PUBLIC""";

    private CronExtension() {}

    /** Returns the text of each file by its name. */
    public static Map<String, String> files() {
        String script = read("begin.sql", "tables.sql") + read(FUNCTIONS) + read("end.sql");
        return Map.of(NAME + ".control", read(NAME + ".control"), NAME + "--1.6.sql", script);
    }

    /**
     * Brings the extension of an earlier release up to date. Blocks.
     *
     * @return the SQLSTATE if that has failed, as it can after the owner has changed the extension's objects. The
     *     privileges are revoked in a transaction of their own, so only the owner can then change jobs
     */
    public static Optional<String> update(QuietSession session) throws IOException {
        if (session.run(IS_OLD, 100).orThrow().isEmpty()) {
            return Optional.empty();
        }
        Optional<QuietSession.ServerError> revocation = session.run(REVOKE, 0).error();
        return session.run(read("before-update.sql") + read(FUNCTIONS) + read("after-update.sql"), 0)
                .error()
                .or(() -> revocation)
                .map(QuietSession.ServerError::sqlState);
    }

    private static String read(String... names) {
        return Arrays.stream(names)
                .map(name -> ClassPathText.read(CronExtension.class, name))
                .collect(Collectors.joining());
    }
}
