package io.spg99.client.transfer;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * A role of the source.
 *
 * @param powerful it is a superuser or owns the database
 * @param lostAttributes those that the import cannot give it, such as SUPERUSER
 * @param verifier its stored password, if the source shows it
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
        boolean passwords = Sql.number(source, "SELECT has_table_privilege('pg_authid', 'SELECT')::int") == 1;
        String query = """
                SELECT rolname, rolsuper OR oid = (SELECT datdba FROM pg_database WHERE datname = current_database()),
                    rolcanlogin, rolinherit, rolcreaterole, rolconnlimit,
                    concat_ws(' ',
                        CASE WHEN rolsuper THEN 'SUPERUSER' END, CASE WHEN rolreplication THEN 'REPLICATION' END),
                    rolvaliduntil::text, %s, shobj_description(oid, 'pg_authid'), rolcreatedb, rolbypassrls
                FROM %s ORDER BY rolname
                """.formatted(passwords ? "rolpassword" : "NULL", passwords ? "pg_authid" : "pg_roles");
        return Sql.list(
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

    /** The Gateway accepts only SCRAM. */
    boolean keepsPassword() {
        return verifier.filter(text -> text.startsWith("SCRAM-SHA-256$")).isPresent();
    }

    /** Returns the options of CREATE ROLE. */
    String options() {
        return (login ? "LOGIN" : "NOLOGIN")
                + (inherit ? "" : " NOINHERIT")
                + (createRole ? " CREATEROLE" : "")
                + (createDatabase ? " CREATEDB" : "")
                + (bypassRowSecurity ? " BYPASSRLS" : "")
                + " CONNECTION LIMIT " + connectionLimit
                + validUntil.map(time -> " VALID UNTIL " + Sql.literal(time)).orElse("")
                + (keepsPassword() ? " PASSWORD " + Sql.literal(verifier.orElseThrow()) : "");
    }

    @Override
    public String toString() {
        return name;
    }
}
