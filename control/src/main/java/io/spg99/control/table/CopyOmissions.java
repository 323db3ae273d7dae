package io.spg99.control.table;

import io.spg99.catalog.database.TableRestore;
import io.spg99.control.job.OwnerSession;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Collects what the old table had and its copy lacks. */
final class CopyOmissions {

    private static final int MAX_LISTED = 200;
    private static final int MAX_DETAIL = 1000;

    /**
     * These parts are never copied, because they would act on other tables, restrict them, or let more roles read the
     * copy.
     */
    private static final String NEVER_COPIED = """
            SELECT part.* FROM pg_class t, LATERAL (
              SELECT 'foreign key', conname::text, 'ON ' || conrelid::regclass || ' ' || pg_get_constraintdef(oid)
              FROM pg_constraint WHERE contype = 'f' AND (conrelid = t.oid OR confrelid = t.oid AND conparentid = 0)
              UNION ALL SELECT 'trigger', tgname, pg_get_triggerdef(oid)
              FROM pg_trigger WHERE tgrelid = t.oid AND NOT tgisinternal
              UNION ALL SELECT 'rule', rulename, pg_get_ruledef(oid) FROM pg_rewrite WHERE ev_class = t.oid
              UNION ALL SELECT 'policy', polname, concat_ws(' ', 'USING ' || pg_get_expr(polqual, t.oid),
                'WITH CHECK ' || pg_get_expr(polwithcheck, t.oid)) FROM pg_policy WHERE polrelid = t.oid
              UNION ALL SELECT 'forced row security', relname, 'the owner sees all rows' WHERE relforcerowsecurity
              UNION ALL SELECT 'owner', relowner::regrole::text, 'the copy belongs to ' || current_user
              WHERE pg_get_userbyid(relowner) <> current_user
              UNION ALL SELECT 'grant', coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'),
                string_agg(privilege_type || scope, ', ')
              FROM (SELECT relacl, '' UNION ALL SELECT attacl, format(' (%I)', attname) FROM pg_attribute
                WHERE attrelid = t.oid AND NOT attisdropped) lists (acl, scope), aclexplode(acl)
              WHERE grantee <> relowner GROUP BY grantee
              UNION ALL SELECT 'partitioning', pg_get_partkeydef(t.oid), 'the copy is one table with all rows'
              WHERE relkind = 'p'
              UNION ALL SELECT 'parent table', inhparent::regclass::text, 'the copy is not attached to it'
              FROM pg_inherits WHERE inhrelid = t.oid
              UNION ALL SELECT 'child table', inhrelid::regclass::text, 'its rows are not in the copy'
              FROM pg_inherits WHERE inhparent = t.oid AND relkind = 'r'
              UNION ALL SELECT 'publication', pubname, 'the copy is not added to it'
              FROM pg_publication_rel JOIN pg_publication p ON p.oid = prpubid WHERE prrelid = t.oid
              UNION ALL SELECT 'replica identity', relname, 'the copy has the default' WHERE relreplident <> 'd'
              UNION ALL SELECT 'statistics', stxname, pg_get_statisticsobjdef(oid)
              FROM pg_statistic_ext WHERE stxrelid = t.oid
              UNION ALL SELECT 'storage parameter', option_name, option_value FROM pg_options_to_table(reloptions)) part
            WHERE t.oid = ?::oid ORDER BY 1, 2""";

    private final List<TableRestore.LeftOut> all = new ArrayList<>();

    void add(String kind, String name, String detail) {
        all.add(entry(kind, name, detail));
    }

    void addNeverCopied(OwnerSession source, OldTable table) throws SQLException {
        all.addAll(source.list(
                NEVER_COPIED, row -> entry(row.getString(1), row.getString(2), row.getString(3)), table.oid()));
    }

    private static TableRestore.LeftOut entry(String kind, String name, String detail) {
        return new TableRestore.LeftOut(
                kind, name, detail.length() > MAX_DETAIL ? detail.substring(0, MAX_DETAIL) + "…" : detail);
    }

    List<TableRestore.LeftOut> list() {
        Stream<TableRestore.LeftOut> rest = all.size() > MAX_LISTED
                ? Stream.of(entry("more", String.valueOf(all.size() - MAX_LISTED), "further parts are not listed"))
                : Stream.empty();
        return Stream.concat(all.stream().limit(MAX_LISTED), rest).toList();
    }
}
