package io.spg99.control.table;

import io.spg99.base.text.Quoting;
import io.spg99.control.job.OwnerSession;
import java.sql.SQLException;
import java.util.regex.Pattern;

/** Gives the filled copy its sequences, defaults, constraints, indexes and comments. */
record TableParts(OwnerSession source, OwnerSession target, TableName copy, CopyOmissions omissions) {

    /** The columns of the table {@code t} that count with a sequence of their own: identity and serial ones. */
    private static final String COUNTERS = """
            pg_attribute a JOIN pg_depend own ON own.classid = 'pg_class'::regclass AND own.refclassid = own.classid
              AND own.refobjid = a.attrelid AND own.refobjsubid = a.attnum
            JOIN pg_sequence ON seqrelid = own.objid
            WHERE a.attrelid = t.oid AND (own.deptype = 'i' OR EXISTS (SELECT FROM pg_attrdef
              WHERE adrelid = t.oid AND adnum = a.attnum
                AND pg_get_expr(adbin, adrelid) = format('nextval(%L::regclass)', seqrelid::regclass)))""";

    private static final String SEQUENCES = """
            SELECT attname, CASE attidentity WHEN 'a' THEN 'ALWAYS' WHEN 'd' THEN 'BY DEFAULT' ELSE '' END,
              seqtypid::regtype::text,
              format('INCREMENT %s MINVALUE %s MAXVALUE %s START %s CACHE %s %s', seqincrement, seqmin, seqmax,
                seqstart, seqcache, CASE WHEN seqcycle THEN 'CYCLE' END), seqrelid::regclass::text
            FROM pg_class t,
            """ + COUNTERS + " AND t.oid = ?::oid ORDER BY attnum";

    /** PostgreSQL chooses the names of the indexes, because the old ones may be in use. */
    private static final String PARTS = """
            SELECT part.* FROM pg_class t, (VALUES (?::text)) new (copy), LATERAL (
              SELECT 'default', attname, format('ALTER TABLE %%s ALTER %%I SET DEFAULT %%s', copy, attname,
                pg_get_expr(adbin, adrelid)), %s
              FROM pg_attrdef d JOIN pg_attribute ON attrelid = adrelid AND attnum = adnum
              WHERE adrelid = t.oid AND attgenerated = '' AND adnum NOT IN (SELECT a.attnum FROM %s)
              UNION ALL
              SELECT 'identity', attname, 'the sequence belongs to the partitioned table', false
              FROM pg_attribute WHERE attrelid = t.oid AND attidentity <> '' AND relispartition
              UNION ALL
              SELECT 'constraint', conname, format('ALTER TABLE %%s ADD %%s%%s', copy,
                CASE WHEN contype IN ('c', 'n') THEN format('CONSTRAINT %%I ', conname) END, pg_get_constraintdef(c.oid)), %s AND %s
              FROM pg_constraint c WHERE conrelid = t.oid AND (contype IN ('c', 'p', 'u', 'x') OR contype = 'n' AND NOT convalidated)
              UNION ALL
              SELECT 'index', i.relname, format('%%s ON %%s %%s', verb, copy, substr(pg_get_indexdef(i.oid),
                1 + length(format('%%s %%I ON %%s%%s ', verb, i.relname, CASE i.relkind WHEN 'I' THEN 'ONLY ' END,
                  t.oid::regclass)))), indisvalid AND %s
              FROM pg_index JOIN pg_class i ON i.oid = indexrelid,
                concat('CREATE ', CASE WHEN indisunique THEN 'UNIQUE ' END, 'INDEX') verb
              WHERE indrelid = t.oid AND NOT EXISTS (SELECT FROM pg_constraint
                WHERE conrelid = t.oid AND conindid = i.oid AND contype <> 'f')
              UNION ALL
              SELECT 'comment', attname, format('COMMENT ON COLUMN %%s.%%I IS %%L', copy, attname, comment), true
              FROM pg_attribute, col_description(attrelid, attnum) comment
              WHERE attrelid = t.oid AND comment IS NOT NULL) part
            WHERE t.oid = ?::oid ORDER BY 1, 2""".formatted(
                    OldTable.isSelfContained("pg_attrdef", "d.oid"),
                    COUNTERS,
                    OldTable.isSelfContained("pg_constraint", "c.oid"),
                    OldTable.isSelfContained("pg_class", "conindid"),
                    OldTable.isSelfContained("pg_class", "i.oid"));

    /** The classes of errors by which a definition does not fit today's database. Any other ends the restore. */
    private static final Pattern DOES_NOT_FIT = Pattern.compile("(0A|22|23|3F|42)...");

    /** @param identity ALWAYS or BY DEFAULT; empty for a serial column */
    private record Counter(String column, String identity, String type, String options, String sequence) {}

    private record Part(String kind, String name, String statement, boolean safe) {}

    void copyFrom(OldTable table) throws SQLException {
        for (Counter counter : source.list(
                SEQUENCES,
                row -> new Counter(
                        row.getString(1), row.getString(2), row.getString(3), row.getString(4), row.getString(5)),
                table.oid())) {
            addSequence(counter);
        }
        for (Part part : source.list(
                PARTS,
                row -> new Part(row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4)),
                copy.shown(target),
                table.oid())) {
            if (part.safe()) {
                attempt(part);
            } else {
                omissions.add(part.kind(), part.name(), part.statement());
            }
        }
        target.execute("COMMENT ON TABLE " + copy.sql() + " IS " + table.comment());
    }

    private void addSequence(Counter old) throws SQLException {
        String sequence = new TableName(copy.schema(), copy.name() + "_" + old.column())
                .unusedWith(target, "_seq")
                .sql();
        String literal = Quoting.literal(sequence);
        String column = Quoting.identifier(old.column());
        String alter = "ALTER TABLE " + copy.sql() + " ALTER " + column;
        target.execute(
                old.identity().isEmpty()
                        ? "CREATE SEQUENCE %s AS %s %s OWNED BY %s.%s; %s SET DEFAULT nextval(%s)"
                                .formatted(sequence, old.type(), old.options(), copy.sql(), column, alter, literal)
                        : "%s ADD GENERATED %s AS IDENTITY (SEQUENCE NAME %s %s)"
                                .formatted(alter, old.identity(), sequence, old.options()));
        String state = source.list(
                        "SELECT last_value, is_called FROM " + old.sequence(),
                        row -> row.getLong(1) + ", " + row.getBoolean(2))
                .getFirst();
        target.execute("SELECT setval(" + literal + ", " + state + ")");
    }

    private void attempt(Part part) throws SQLException {
        target.execute("SAVEPOINT part");
        try {
            target.execute(part.statement());
        } catch (SQLException e) {
            if (!DOES_NOT_FIT.matcher(String.valueOf(e.getSQLState())).matches()) {
                throw e;
            }
            target.execute("ROLLBACK TO part");
            omissions.add(part.kind(), part.name(), part.statement() + " -- " + OwnerSession.reason(e));
        }
        target.execute("RELEASE part");
    }
}
