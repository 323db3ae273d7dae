package io.spg99.compute.generation;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the library spg99_owner in a server and the agent have to tell each other, beside the server's own settings. */
final class OwnerLibrary {

    static final String NAME = "spg99_owner";

    /** A line of the server's log: some session has changed who may log in, and waits in a file of this kind. */
    private static final String CHANGED = "spg99_owner: logins have changed";

    private static final String WAITING = "spg99_logins.*";

    /** In it are the users that a login trigger has kept out, a line each. */
    private static final String REFUSED = "spg99_login_refused";

    /** Only these verifiers are of use to the Gateway. */
    private static final String LOGINS = """
            SELECT rolname, rolpassword, CASE WHEN isfinite(rolvaliduntil) THEN extract(epoch FROM rolvaliduntil)::bigint END
            FROM pg_authid WHERE rolcanlogin AND NOT rolsuper AND NOT rolreplication AND rolpassword LIKE 'SCRAM-SHA-256$%'
            ORDER BY rolname LIMIT 1000""";

    private static final String LOGIN_TRIGGERS = """
            SELECT string_agg(format('ALTER EVENT TRIGGER %I DISABLE', evtname), ';')
            FROM pg_event_trigger WHERE evtevent = 'login' AND evtenabled <> 'D'""";

    private OwnerLibrary() {}

    static boolean saysThatLoginsHaveChanged(String line) {
        return line.endsWith(CHANGED);
    }

    /** Files of sessions that wait until the logins that they have changed are known. */
    static List<Path> waiting(Path pgdata) throws IOException {
        List<Path> waiting = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(pgdata, WAITING)) {
            files.forEach(waiting::add);
        }
        return waiting;
    }

    /** Lets the sessions continue that wait in these files. */
    static void releaseSessions(List<Path> waiting) throws IOException {
        for (Path file : waiting) {
            Files.deleteIfExists(file);
        }
    }

    static List<GenerationEvent.Login> logins(Connection connection) throws SQLException {
        List<GenerationEvent.Login> logins = new ArrayList<>();
        try (Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(LOGINS)) {
            while (rows.next()) {
                long until = rows.getLong(3);
                Optional<Long> validUntil = rows.wasNull() ? Optional.empty() : Optional.of(until);
                logins.add(new GenerationEvent.Login(rows.getString(1), rows.getString(2), validUntil));
            }
        }
        return logins;
    }

    /** Whether a login trigger has kept the owner out. */
    static boolean hasRefused(Path pgdata, String owner) throws IOException {
        Path refused = pgdata.resolve(REFUSED);
        return Files.exists(refused)
                && new String(Files.readAllBytes(refused), StandardCharsets.UTF_8)
                        .lines()
                        .anyMatch(owner::equals);
    }

    /** @param connection to the owner's database */
    static boolean disableLoginTriggers(Connection connection) throws SQLException {
        try (Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(LOGIN_TRIGGERS)) {
            row.next();
            String changes = row.getString(1);
            if (changes == null) {
                return false;
            }
            try (Statement change = connection.createStatement()) {
                change.execute(changes);
            }
            return true;
        }
    }

    static void forgetRefused(Path pgdata) throws IOException {
        Files.deleteIfExists(pgdata.resolve(REFUSED));
    }
}
