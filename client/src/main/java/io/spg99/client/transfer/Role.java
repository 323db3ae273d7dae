package io.spg99.client.transfer;

import io.spg99.base.text.Quoting;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.transfer.dump.DumpStatement;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * A role of the source.
 *
 * @param powerful it is a superuser or owns the database
 * @param lostAttributes those that the import cannot give it, such as SUPERUSER
 * @param verifier its stored password or the empty string, if the source shows passwords
 */
record Role(
        String name,
        boolean powerful,
        boolean login,
        boolean inherit,
        boolean createRole,
        boolean createDatabase,
        boolean bypassRowSecurity,
        int connectionLimit,
        List<String> lostAttributes,
        Optional<String> validUntil,
        Optional<String> verifier,
        Optional<String> comment) {

    /** A role of which only the name is known. */
    static Role named(String name) {
        return new Role(
                name,
                false,
                false,
                true,
                false,
                false,
                false,
                -1,
                List.of(),
                Optional.empty(),
                Optional.empty(),
                Optional.empty());
    }

    static List<Role> all(Connection source) throws SQLException {
        // Managed services hide pg_authid even from their administrators.
        boolean passwords = SmallQueries.number(source, "SELECT has_table_privilege('pg_authid', 'SELECT')::int") == 1;
        String query =
                """
                SELECT rolname, rolsuper OR oid = (SELECT datdba FROM pg_database WHERE datname = current_database()),
                    rolcanlogin, rolinherit, rolcreaterole, rolconnlimit,
                    concat_ws(' ',
                        CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolreplication THEN 'REPLICATION' END),
                    rolvaliduntil::text, %s, shobj_description(oid, 'pg_authid'), rolcreatedb, rolbypassrls
                FROM %s ORDER BY rolname
                """.formatted(passwords ? "coalesce(rolpassword, '')" : "NULL", passwords ? "pg_authid" : "pg_roles");
        return SmallQueries.list(
                source,
                query,
                row -> new Role(
                        row.getString(1),
                        row.getBoolean(2),
                        row.getBoolean(3),
                        row.getBoolean(4),
                        row.getBoolean(5),
                        row.getBoolean("rolcreatedb"),
                        row.getBoolean("rolbypassrls"),
                        row.getInt(6),
                        row.getString(7).isEmpty()
                                ? List.of()
                                : List.of(row.getString(7).split(" ")),
                        Optional.ofNullable(row.getString(8)),
                        Optional.ofNullable(row.getString(9)),
                        Optional.ofNullable(row.getString(10))));
    }

    /** Reads the first statement of {@link #creation}, which must have no password. */
    static Role parse(DumpStatement create) {
        int limit = create.indexOf("CONNECTION LIMIT") + 2;
        int until = create.indexOf("VALID UNTIL");
        List<String> options = IntStream.range(3, create.tokens().size())
                .mapToObj(create::value)
                .toList();
        return new Role(
                create.value(2),
                false,
                options.contains("login"),
                options.contains("inherit"),
                options.contains("createrole"),
                options.contains("createdb"),
                options.contains("bypassrls"),
                create.value(limit).matches("\\d{1,9}") ? Integer.parseInt(create.value(limit)) : -1,
                List.of(),
                until < 0 ? Optional.empty() : Optional.of(create.value(until + 2)),
                Optional.empty(),
                Optional.empty());
    }

    Role withoutPassword() {
        return new Role(
                name,
                powerful,
                login,
                inherit,
                createRole,
                createDatabase,
                bypassRowSecurity,
                connectionLimit,
                lostAttributes,
                validUntil,
                Optional.empty(),
                comment);
    }

    boolean isSuperuser() {
        return lostAttributes.contains("SUPERUSER");
    }

    /** The Gateway accepts only SCRAM. */
    boolean keepsPassword() {
        return verifier.filter(text -> text.startsWith("SCRAM-SHA-256$")).isPresent();
    }

    /** Returns the options of CREATE ROLE and ALTER ROLE. A superuser has bypassed all policies. */
    String options() {
        return String.join(
                        " ",
                        option(login, "LOGIN"),
                        option(inherit, "INHERIT"),
                        option(createRole, "CREATEROLE"),
                        option(createDatabase, "CREATEDB"),
                        option(bypassRowSecurity || isSuperuser(), "BYPASSRLS"),
                        "CONNECTION LIMIT " + connectionLimit)
                + validUntil
                        .map(time -> " VALID UNTIL '" + time.replace("'", "''").replace("\\", "") + "'")
                        .orElse("")
                + (keepsPassword() ? " PASSWORD " + Quoting.literal(verifier.orElseThrow()) : "");
    }

    private static String option(boolean given, String keyword) {
        return given ? keyword : "NO" + keyword;
    }

    List<String> creation() {
        List<String> statements = new ArrayList<>(List.of("CREATE ROLE " + Quoting.identifier(name) + " " + options()));
        comment.ifPresent(
                text -> statements.add("COMMENT ON ROLE " + Quoting.identifier(name) + " IS " + Quoting.literal(text)));
        return statements;
    }

    /** A password that the source has removed or replaced by one that cannot arrive must no longer work. */
    String alteration() {
        return "ALTER ROLE " + Quoting.identifier(name) + " " + options()
                + (verifier.isPresent() && !keepsPassword() ? " PASSWORD NULL" : "");
    }

    @Override
    public String toString() {
        return name;
    }
}
