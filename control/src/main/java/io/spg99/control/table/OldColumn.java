package io.spg99.control.table;

import io.spg99.base.text.Quoting;
import io.spg99.control.job.OwnerSession;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;

/**
 * A column of the old table. All texts but the name are SQL, and are empty if the column lacks that property.
 *
 * @param generation the expression of a generated column
 * @param storage STORED or VIRTUAL, for a generated column
 * @param reproducible the expression is sure to give the old values again
 */
record OldColumn(
        String name,
        String type,
        String collation,
        boolean notNull,
        String generation,
        String storage,
        boolean reproducible) {

    /** Each partition can have an expression of its own. A NOT NULL that is not valid is added after the rows. */
    private static final String ALL = """
            SELECT attname, format_type(atttypid, atttypmod),
              CASE WHEN attcollation <> typcollation THEN attcollation::regcollation::text ELSE '' END,
                attnotnull AND NOT EXISTS (SELECT FROM pg_constraint
                    WHERE conrelid = attrelid AND contype = 'n' AND conkey[1] = attnum AND NOT convalidated),
              coalesce(pg_get_expr(adbin, adrelid), ''), CASE attgenerated WHEN 's' THEN 'STORED' WHEN 'v' THEN 'VIRTUAL' ELSE '' END,
              relkind = 'r' AND NOT EXISTS (SELECT FROM pg_depend WHERE classid = 'pg_attrdef'::regclass
                AND objid = d.oid AND (refobjid <> attrelid OR refobjsubid < 0))
            FROM pg_attribute JOIN pg_type y ON y.oid = atttypid JOIN pg_class t ON t.oid = attrelid
              LEFT JOIN pg_attrdef d ON adrelid = attrelid AND adnum = attnum AND attgenerated <> ''
            WHERE attrelid = ?::oid AND attnum > 0 AND NOT attisdropped ORDER BY attnum""";

    /** Returns the columns as the database can have them now, so that every old value fits. */
    static List<OldColumn> forCopy(OldTable table, OwnerSession source, OwnerSession target, CopyOmissions omissions)
            throws SQLException {
        List<OldColumn> old = source.list(ALL, OldColumn::read, table.oid());
        ColumnTypes types = new ColumnTypes(source, target);
        List<OldColumn> typed = new ArrayList<>();
        for (OldColumn column : old) {
            typed.add(column.withUsableType(types, omissions));
        }
        // A database that went back to an older version may lack an expression's functions, and virtual columns.
        boolean computable = typed.equals(old) && major(target) >= major(source);
        return typed.stream()
                .map(column -> column.isGenerated() && !(computable && column.reproducible)
                        ? column.withStoredValues(omissions)
                        : column)
                .toList();
    }

    private static int major(OwnerSession session) throws SQLException {
        return Integer.parseInt(session.texts("SHOW server_version_num").getFirst()) / 10_000;
    }

    private static OldColumn read(ResultSet row) throws SQLException {
        return new OldColumn(
                row.getString(1),
                row.getString(2),
                row.getString(3),
                row.getBoolean(4),
                row.getString(5),
                row.getString(6),
                row.getBoolean(7));
    }

    private OldColumn withUsableType(ColumnTypes types, CopyOmissions omissions) throws SQLException {
        if (!types.takesOldValues(type)) {
            omissions.add("column type", name, type + " is gone or may refuse the old values, so the column is text");
            return new OldColumn(name, "text", "", notNull, generation, storage, reproducible);
        }
        if (!collation.isEmpty() && !types.hasCollation(collation)) {
            omissions.add("collation", name, collation + " is gone");
            return new OldColumn(name, type, "", notNull, generation, storage, reproducible);
        }
        return this;
    }

    private OldColumn withStoredValues(CopyOmissions omissions) {
        omissions.add("generation", name, "the column has the old values of " + generation);
        return new OldColumn(name, type, collation, notNull, "", "", false);
    }

    boolean isGenerated() {
        return !generation.isEmpty();
    }

    String definition() {
        return Quoting.identifier(name) + " " + type
                + (collation.isEmpty() ? "" : " COLLATE " + collation)
                + (isGenerated() ? " GENERATED ALWAYS AS (" + generation + ") " + storage : "")
                + (notNull ? " NOT NULL" : "");
    }
}
