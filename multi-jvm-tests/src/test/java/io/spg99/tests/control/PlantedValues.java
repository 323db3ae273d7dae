package io.spg99.tests.control;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.WriterAgent;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.tests.support.FirstColumn;
import io.spg99.tests.support.PreparedBranches;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Searches a database for the values of {@code planted.sql}. */
final class PlantedValues {

    static final String WORD = "PLANTED";

    /** Matches the word as text and in a bytea. It does not match itself, because statistics keep queries. */
    private static final String PATTERN = "PLANTE[D]|504c414e54454[4]";

    /** With pg_read_all_data, which the owner can take, this includes TOAST tables and the raw statistics. */
    private static final String READABLE = """
            SELECT oid::regclass FROM pg_class
            WHERE relkind IN ('r', 't') OR relkind = 'm' AND relispopulated
               OR relname IN ('pg_stats', 'pg_stats_ext', 'pg_stats_ext_exprs')""";

    /**
     * No extension can return what is in no page. The table ledger is left out, because the script does not change it,
     * so its free space can keep the bytes of a deleted row.
     */
    private static final String PAGES = """
            SELECT relname FROM pg_class
            WHERE CASE WHEN pg_relation_filepath(oid) IS NULL OR relname ~ '^ledger' THEN false
                       WHEN oid < 16384 AND relname !~ '^pg_(statistic|largeobject|toast_2619|toast_3429)' THEN false
                       WHEN pg_prewarm(oid) = 0 THEN false
                       ELSE encode(pg_read_binary_file(pg_relation_filepath(oid)), 'escape') ~ '%s' END""".formatted(PATTERN);

    private PlantedValues() {}

    /** Returns the places in which the owner's SQL finds a value. */
    static List<String> bySql(Connection owner) throws SQLException {
        List<String> found = new ArrayList<>();
        AgentStatements.execute(owner, "BEGIN; SET LOCAL ROLE pg_read_all_data");
        found.addAll(search(owner, READABLE));
        AgentStatements.execute(owner, "RESET ROLE");
        // Policies hide these rows from pg_read_all_data, but not from the owner.
        found.addAll(search(owner, "SELECT oid::regclass FROM pg_class WHERE relrowsecurity"));
        AgentStatements.execute(owner, "SET LOCAL enable_seqscan = off; SET LOCAL enable_indexscan = off");
        if (FirstColumn.number(owner, "SELECT count(*) FROM pg_stat_statements WHERE query ~ '" + PATTERN + "'") > 0) {
            found.add("statements");
        }
        for (String rows : List.of(
                "person WHERE email = upper('planted7')",
                "mailing WHERE email = upper('planted7')",
                "ledger WHERE entry = upper('planted')")) {
            // A bitmap index scan counts dead entries too.
            String scan = FirstColumn.strings(owner, "EXPLAIN (ANALYZE, TIMING OFF) SELECT * FROM " + rows).stream()
                    .filter(line -> line.contains("Bitmap Index Scan"))
                    .findFirst()
                    .orElseThrow();
            if (!scan.matches(".*actual rows=0(\\.00)? .*")) {
                found.add("index of " + rows.substring(0, rows.indexOf(' ')));
            }
        }
        AgentStatements.execute(owner, "ROLLBACK");
        return found;
    }

    private static List<String> search(Connection session, String relations) throws SQLException {
        List<String> found = new ArrayList<>();
        for (String relation : FirstColumn.strings(session, relations)) {
            String count = "SELECT count(*) FROM (TABLE %s) t WHERE t::text ~ '%s'".formatted(relation, PATTERN);
            if (FirstColumn.number(session, count) > 0) {
                found.add(relation.startsWith("pg_toast.") ? "TOAST" : relation);
            }
        }
        return found;
    }

    /** Returns the relations whose pages have a value, in live or dead rows, index entries or free space. */
    static List<String> inPages(PreparedBranches branches, String name) throws IOException, SQLException {
        branches.execute(name, "CREATE EXTENSION IF NOT EXISTS pg_prewarm");
        JsonNode view = branches.settled(name);
        WriterAgent agent = WriterAgent.of(
                branches.dev().data(),
                view.get("id").asText(),
                view.get("generation").asLong());
        agent.checkpoint();
        try (Connection superuser = agent.connect(name)) {
            return FirstColumn.strings(superuser, PAGES);
        }
    }
}
