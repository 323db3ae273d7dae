package io.spg99.control.table;

import io.spg99.control.job.OwnerSession;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Tells whether a type of the earlier moment still exists and accepts the values that it had. */
final class ColumnTypes {

    private static final String RISKY = "risky";

    /**
     * Describes a type and those that it consists of. Each label of an enum is a row, because more labels do no harm.
     * Values of the types reg… name objects that may be gone.
     */
    private static final String FACTS = """
            WITH RECURSIVE part (oid) AS (
              SELECT to_regtype(?)::oid
              UNION
              SELECT contained.oid FROM part JOIN pg_type t USING (oid), LATERAL (
                VALUES (typelem), (typbasetype)
                UNION ALL SELECT atttypid FROM pg_attribute WHERE attrelid = typrelid AND attnum > 0
                UNION ALL SELECT rngsubtype FROM pg_range WHERE t.oid IN (rngtypid, rngmultitypid)) contained (oid))
            SELECT CASE WHEN typname ~ '^(reg(class|proc|oper|type|role|namespace)|aclitem)' AND typtype = 'b'
                OR EXISTS (SELECT FROM pg_constraint c WHERE contypid = t.oid AND NOT (convalidated AND %s))
              THEN '%s' ELSE ROW(t.oid::regtype, typtype, typnotnull, format_type(typbasetype, typtypmod),
                ARRAY(SELECT pg_get_constraintdef(oid) FROM pg_constraint WHERE contypid = t.oid ORDER BY 1),
                ARRAY(SELECT attname || ' ' || format_type(atttypid, atttypmod) FROM pg_attribute
                  WHERE attrelid = typrelid AND attnum > 0 AND NOT attisdropped ORDER BY attnum))::text END
            FROM part JOIN pg_type t USING (oid)
            UNION ALL
            SELECT ROW(enumtypid::regtype, enumlabel)::text FROM part JOIN pg_enum ON enumtypid = part.oid
            """.formatted(OldTable.isSelfContained("pg_constraint", "c.oid"), RISKY);

    private final OwnerSession source;
    private final OwnerSession target;
    private final Map<String, Boolean> known = new HashMap<>();

    ColumnTypes(OwnerSession source, OwnerSession target) {
        this.source = source;
        this.target = target;
    }

    boolean takesOldValues(String type) throws SQLException {
        Boolean takes = known.get(type);
        if (takes == null) {
            List<String> then = source.texts(FACTS, type);
            takes = !then.contains(RISKY)
                    && Set.copyOf(target.texts(FACTS, type)).containsAll(then);
            known.put(type, takes);
        }
        return takes;
    }

    boolean hasCollation(String collation) throws SQLException {
        return target.hasRows("SELECT WHERE to_regcollation(?) IS NOT NULL", collation);
    }
}
