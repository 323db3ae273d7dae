package io.spg99.control.table;

import static io.spg99.base.text.Quoting.identifier;

import io.spg99.control.job.JobFailure;
import io.spg99.control.job.OwnerSession;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.List;

/** The name of a table or sequence, without quotes. */
record TableName(String schema, String name) {

    /** PostgreSQL silently cuts a longer name. */
    private static final int MAX_BYTES = 63;

    /** A table has a type of the same name. */
    private static final String TAKEN = "SELECT WHERE to_regclass(?) IS NOT NULL OR to_regtype(?) IS NOT NULL";

    /** Reads a name as SQL does. A text that SQL cannot read is the name itself. Call it outside a transaction. */
    static List<String> parts(OwnerSession session, String typed) throws SQLException {
        try {
            return session.texts("SELECT unnest(parse_ident(?))", typed);
        } catch (SQLException e) {
            if ("22023".equals(e.getSQLState())) {
                return List.of(typed);
            }
            throw e;
        }
    }

    /** Returns the name that the user has chosen for the copy of this table. */
    TableName renamed(OwnerSession target, String typed) throws SQLException {
        List<String> parts = parts(target, typed);
        if (parts.size() > 2 || !parts.stream().allMatch(TableName::fits)) {
            throw new JobFailure(
                    "the new name must be TABLE or SCHEMA.TABLE, with at most " + MAX_BYTES + " bytes each");
        }
        TableName chosen = new TableName(parts.size() == 2 ? parts.getFirst() : schema, parts.getLast());
        if (chosen.isInSystemSchema()) {
            throw new JobFailure("the schema " + chosen.schema + " belongs to PostgreSQL: choose another one");
        }
        if (chosen.isTaken(target)) {
            throw new JobFailure(chosen.shown(target) + " already exists: choose another name for the restored table");
        }
        return chosen;
    }

    /** Appends the suffix, and a number if that name is taken. This name is shortened as far as needed. */
    TableName unusedWith(OwnerSession target, String suffix) throws SQLException {
        TableName candidate = with(suffix);
        for (int number = 2; candidate.isTaken(target); number++) {
            candidate = with(suffix + "_" + number);
        }
        return candidate;
    }

    private TableName with(String suffix) {
        String stem = name;
        while (!fits(stem + suffix)) {
            stem = stem.substring(0, stem.offsetByCodePoints(stem.length(), -1));
        }
        return new TableName(schema, stem + suffix);
    }

    private static boolean fits(String name) {
        return name.getBytes(StandardCharsets.UTF_8).length <= MAX_BYTES;
    }

    private boolean isTaken(OwnerSession target) throws SQLException {
        return target.hasRows(TAKEN, sql(), sql());
    }

    boolean isInSystemSchema() {
        return schema.startsWith("pg_") || schema.equals("information_schema");
    }

    /** Has quotes only where SQL needs them. */
    String shown(OwnerSession session) throws SQLException {
        return session.texts("SELECT format('%I.%I', ?, ?)", schema, name).getFirst();
    }

    String sql() {
        return identifier(schema) + "." + identifier(name);
    }
}
