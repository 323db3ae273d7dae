package io.spg99.control.sql.runner;

import io.spg99.base.text.Quoting;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** Moves the sequences of imported columns past their values, so that the next insert does not repeat an ID. */
final class ImportedSequences {

    /** A DO block takes no parameters. The table is found by the search path that COPY has used. */
    private static final String ARGUMENTS = """
            /* spg99 */ SELECT
                pg_catalog.set_config('csv_import.relation', $1::pg_catalog.regclass::pg_catalog.oid::pg_catalog.text, true),
                pg_catalog.set_config('csv_import.columns', $2, true)""";

    /**
     * A sequence never moves back, and values outside its range do not count. Neither do older rows, of which one with
     * a special high ID would use the sequence up. The search path is put back for the triggers that run at the commit.
     */
    private static final String ADVANCE = """
            /* spg99 */ DO $$
            DECLARE
                usual_path pg_catalog.text := pg_catalog.current_setting('search_path');
                relation pg_catalog.regclass := pg_catalog.current_setting('csv_import.relation')::pg_catalog.oid;
                one record;
                is_imported pg_catalog.text;
                reached numeric;
                following numeric;
            BEGIN
                PERFORM pg_catalog.set_config('search_path', 'pg_catalog, pg_temp', true);
                SELECT CASE WHEN relkind IN ('r', 'p') THEN 'age(xmin) <= 0' ELSE 'true' END INTO is_imported
                    FROM pg_class WHERE oid = relation::oid;
                FOR one IN
                    SELECT a.attname, s.seqrelid::regclass AS id, s.seqincrement AS step, s.seqmin, s.seqmax
                    FROM pg_attribute a
                        LEFT JOIN pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
                        JOIN pg_sequence s ON s.seqrelid IN (
                            SELECT objid FROM pg_depend WHERE classid = 'pg_class'::regclass AND deptype = 'i'
                                AND refclassid = classid AND refobjid = a.attrelid AND refobjsubid = a.attnum
                            UNION ALL
                            SELECT refobjid FROM pg_depend WHERE classid = 'pg_attrdef'::regclass AND objid = d.oid
                                AND refclassid = 'pg_class'::regclass AND pg_get_expr(d.adbin, d.adrelid) LIKE 'nextval(%')
                        JOIN pg_type t ON t.oid = a.atttypid
                    WHERE a.attrelid = relation::oid AND a.attname = ANY (current_setting('csv_import.columns')::name[])
                        AND coalesce(nullif(t.typbasetype, 0::oid), t.oid) = ANY ('{int2, int4, int8, numeric}'::regtype[]::oid[])
                LOOP
                    BEGIN
                        EXECUTE format('SELECT %s(%I) FROM %s WHERE %2$I BETWEEN $1 AND $2 AND %4$s',
                            CASE WHEN one.step > 0 THEN 'max' ELSE 'min' END, one.attname, relation, is_imported)
                            INTO reached USING one.seqmin, one.seqmax;
                        EXECUTE format('SELECT last_value::numeric + is_called::int * $1 FROM %s', one.id)
                            INTO following USING one.step;
                        IF (reached - following) * one.step >= 0 THEN
                            PERFORM setval(one.id, reached::bigint);
                        END IF;
                    EXCEPTION WHEN insufficient_privilege THEN
                        -- The right to add rows is enough for an import.
                        NULL;
                    END;
                END LOOP;
                PERFORM set_config('search_path', usual_path, true);
            END $$""";

    private ImportedSequences() {}

    /** @param table its quoted name */
    static List<SqlStatement> advance(String table, List<String> columns) {
        String array = columns.stream().map(Quoting::backslashed).collect(Collectors.joining(",", "{", "}"));
        return List.of(
                new SqlStatement(ARGUMENTS, List.of(Optional.of(table), Optional.of(array)), 0, false),
                SqlStatement.around(ADVANCE));
    }
}
