package io.spg99.client.transfer.file;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/** Finds the sequences whose next value a row already has. The exports of some tools do not set their sequences. */
final class LaggingSequences {

    /** Returns, for each column that takes its values from a sequence, a query for the statement that corrects it. */
    private static final String QUERIES = """
            SELECT format('SELECT format(''SELECT setval(%%L, %%s);'', %1$L, top) FROM %1$s, (SELECT max(%2$I) FROM %3$s) t (top)'
                    ' WHERE top >= last_value::numeric + is_called::int', seqrelid::regclass, attname, attrelid::regclass)
            FROM (SELECT refobjid, adrelid, adnum::int FROM pg_attrdef a JOIN pg_depend ON objid = a.oid
                    WHERE classid = 'pg_attrdef'::regclass AND refclassid = 'pg_class'::regclass
                        AND starts_with(pg_get_expr(adbin, adrelid), 'nextval(')
                UNION SELECT objid, refobjid, refobjsubid FROM pg_depend
                    WHERE classid = 'pg_class'::regclass AND refclassid = classid AND deptype = 'i') uses (sequence, rel, num)
            JOIN pg_sequence ON seqrelid = sequence JOIN pg_attribute ON attrelid = rel AND attnum = num
            JOIN pg_class c ON c.oid = rel
            WHERE atttypid::regtype::text IN ('smallint', 'integer', 'bigint') AND seqincrement > 0 AND NOT seqcycle
                AND relkind IN ('r', 'p') AND NOT relispartition AND NOT row_security_active(rel)
                AND has_table_privilege(rel, 'SELECT') AND has_table_privilege(sequence, 'SELECT')
            ORDER BY 1""";

    private LaggingSequences() {}

    /**
     * @param areOfSource whether the file has set the sequences, so that they lag at the source too and must stay as
     *     they are
     */
    static void settle(Connection target, boolean areOfSource, Progress progress) throws SQLException {
        List<String> corrections = new ArrayList<>();
        for (String query : SmallQueries.strings(target, QUERIES)) {
            corrections.addAll(SmallQueries.strings(target, query));
        }
        if (corrections.isEmpty()) {
            return;
        }
        if (areOfSource) {
            progress.say("warning (sequence): As at the source, sequences are behind the rows of their tables, so a new"
                    + " row can get a value that exists. These statements correct that:");
        } else {
            // Several tables can share a sequence, and it must end after the highest value of all.
            for (String query : SmallQueries.strings(target, QUERIES)) {
                SmallQueries.inTransaction(target, SmallQueries.strings(target, query));
            }
            progress.say("note (sequence): The file does not set its sequences, so these statements have done that:");
        }
        corrections.forEach(progress::say);
    }
}
