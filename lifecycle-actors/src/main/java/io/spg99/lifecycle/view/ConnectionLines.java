package io.spg99.lifecycle.view;

import io.spg99.base.text.Quoting;
import io.spg99.gateway.login.TenantDirectory;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/**
 * The connection strings of a database for each kind of client, ready to use. They contain passwords, so never log
 * them.
 *
 * <p>A generated password needs no escaping, but one from {@code POSTGRES_PASSWORD} may.
 *
 * @param gateway {@code host:port}
 * @param ca the Gateway's CA, if the client can read that file. node-postgres checks certificates whatever
 *     {@code sslmode} says, so it needs the file; libpq then checks them too. The other clients ignore a missing file.
 */
public record ConnectionLines(String gateway, String user, String password, Optional<Path> ca) {

    /** Returns the database's permanent URI, for libpq and for drivers that read the same syntax. */
    public String dsn(String database) {
        return uri("postgres", database, "require");
    }

    /** The URI of the database's replicas. */
    public String readDsn(String database) {
        return dsn(database + TenantDirectory.READ_SUFFIX);
    }

    private String uri(String scheme, String database, String sslMode) {
        return scheme + "://" + user + (password.isEmpty() ? "" : ":" + Quoting.url(password)) + "@" + gateway + "/"
                + database
                + "?sslmode=" + sslMode
                + ca.map(file -> "&sslrootcert=" + encoded(file)).orElse("");
    }

    /** Encodes a path for a URI. Slashes stay unescaped, because that is allowed and easier to read. */
    private static String encoded(Path file) {
        return Quoting.url(file.toString()).replace("%2F", "/");
    }

    /** Returns the connection strings by client, in the order in which they are shown. */
    public Map<String, String> of(String database) {
        Map<String, String> lines = new LinkedHashMap<>();
        lines.put("psql", "psql \"" + dsn(database) + "\"");
        lines.put(
                "jdbc",
                "jdbc:postgresql://" + gateway + "/" + database + "?user=" + user + "&password=" + Quoting.url(password)
                        + "&sslmode=require");
        lines.put("node", ca.isPresent() ? dsn(database) : uri("postgres", database, "no-verify"));
        lines.put("sqlalchemy", uri("postgresql", database, "require"));
        lines.put("go", dsn(database));
        lines.put("dotnet", dotnet(database));
        return lines;
    }

    private String dotnet(String database) {
        int colon = gateway.lastIndexOf(':');
        return "Host=" + gateway.substring(0, colon) + ";Port=" + gateway.substring(colon + 1) + ";Database=" + database
                + ";Username=" + user + ";Password="
                + (Quoting.url(password).equals(password) ? password : "'" + password.replace("'", "''") + "'")
                + ca.map(file -> ";SSL Mode=VerifyFull;Root Certificate=" + file)
                        .orElse(";SSL Mode=Require");
    }

    @Override
    public String toString() {
        return "ConnectionLines[gateway=" + gateway + " user=" + user + "]";
    }
}
