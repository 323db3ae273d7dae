package io.spg99.pageserver.prepare;

import io.spg99.storage.agent.TenantDatabase;
import java.sql.SQLException;
import java.util.List;

/**
 * Keeps triggers, rules and event triggers from firing during a script, because they could copy a masked value or keep
 * it. Foreign keys and their cascades go on working.
 *
 * <p>Each gets a condition that never holds, and is not disabled. So neither {@code ENABLE TRIGGER ALL} nor
 * {@code session_replication_role} lets it fire, and what the script enables or disables stays so in the branch. A
 * partition that the script adds gets the condition with its triggers, and loses it like the others.
 */
record PausedTriggers(PrivateDatabase database, List<String> resumeEventTriggers) {

    /** These functions copy no row. Some remove what was derived from the old values, and extensions need the others. */
    private static final String HARMLESS = """
            (SELECT oid FROM pg_proc WHERE pronamespace = 'pg_catalog'::regnamespace AND proname ~ '^tsvector_update_'
             UNION ALL SELECT objid FROM pg_depend JOIN pg_extension e ON e.oid = refobjid
             WHERE classid = 'pg_proc'::regclass AND deptype = 'e' AND extname IN ('lo', 'pg_cron', 'timescaledb'))""";

    private static final String BOOLEAN =
            "{CONST :consttype 16 :consttypmod -1 :constcollid 0 :constlen 1 :constbyval true :constisnull ";

    /** PostgreSQL's stored form of {@code false AND NULL AND condition} has this text before the condition. */
    private static final String BEFORE = "{BOOLEXPR :boolop and :args ("
            + BOOLEAN + "false :location -1 :constvalue 1 [ 0 0 0 0 0 0 0 0 ]} "
            + BOOLEAN + "true :location -1 :constvalue <>}";

    private static final String AFTER = ") :location -1}";

    /** No statement can write a stored condition without this cast, which exists only within the transaction. */
    private static final String WITH_CAST =
            "CREATE CAST (text AS pg_node_tree) WITHOUT FUNCTION AS ASSIGNMENT; %s; DROP CAST (text AS pg_node_tree)";

    /**
     * An INSTEAD OF trigger that does not fire would skip the row in silence. Without the flag, PostgreSQL updates the
     * view's table itself, or refuses the statement. The oid 16384 is the first that is not PostgreSQL's own.
     */
    private static final String PAUSE = """
            UPDATE pg_trigger SET tgqual = '%1$s' || coalesce(' ' || tgqual::text, '') || '%2$s'
            WHERE NOT tgisinternal AND tgfoid NOT IN %3$s;
            UPDATE pg_rewrite SET ev_qual = '%1$s' || coalesce(' ' || nullif(ev_qual::text, '<>'), '') || '%2$s'
            WHERE ev_type <> '1' AND ev_class >= 16384;
            UPDATE pg_class SET relhastriggers = false WHERE relkind = 'v' AND relhastriggers""".formatted(BEFORE, AFTER, HARMLESS);

    private static final String RESUME = """
            UPDATE pg_trigger SET tgqual = nullif(ltrim(left(substr(tgqual::text, %2$d), -%3$d)), '')
            WHERE starts_with(tgqual::text, '%1$s');
            UPDATE pg_rewrite SET ev_qual = coalesce(nullif(ltrim(left(substr(ev_qual::text, %2$d), -%3$d)), ''), '<>')
            WHERE starts_with(ev_qual::text, '%1$s');
            UPDATE pg_class SET relhastriggers = true WHERE relkind = 'v' AND oid IN (SELECT tgrelid FROM pg_trigger)""".formatted(BEFORE, BEFORE.length() + 1, AFTER.length());

    /** No event has this tag. The query returns the SQL that gives the event triggers their own tags again. */
    private static final String PAUSE_EVENT_TRIGGERS = """
            UPDATE pg_event_trigger e SET evttags = '{CHECKPOINT}' FROM pg_event_trigger was
            WHERE was.oid = e.oid AND e.evtfoid NOT IN %s
            RETURNING format('UPDATE pg_event_trigger SET evttags = %%L WHERE oid = %%s', was.evttags, e.oid)""".formatted(HARMLESS);

    private static final String LOGIN_TRIGGERS =
            "SELECT evtname FROM pg_event_trigger WHERE evtevent = 'login' AND evtenabled <> 'D'";

    /** Pauses the triggers for the sessions that begin afterwards. */
    static PausedTriggers pause(PrivateDatabase database) throws SQLException {
        database.execute(WITH_CAST.formatted(PAUSE));
        return new PausedTriggers(database, database.column(PAUSE_EVENT_TRIGGERS));
    }

    void resume() throws SQLException {
        database.execute(WITH_CAST.formatted(RESUME));
        for (String resume : resumeEventTriggers) {
            database.execute(resume);
        }
        // PostgreSQL clears this flag at a login for which no trigger fires.
        if (!database.column(LOGIN_TRIGGERS).isEmpty()) {
            database.execute(TenantDatabase.update("dathasloginevt = true"));
        }
    }
}
