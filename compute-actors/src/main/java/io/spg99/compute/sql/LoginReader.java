package io.spg99.compute.sql;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.spg99.storage.agent.AgentStatements;
import io.spg99.storage.agent.RoleLogin;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/**
 * Reads the logins of a server's own roles in batches that fit into a message between nodes. A session that has changed logins leaves a
 * file with the roles' names, and waits until the file is deleted; {@code spg99_owner/logins.c} has the format. Every
 * method blocks.
 */
public final class LoginReader {

    private static final String CHANGE_FILES = "spg99_logins.*";

    /** The most names in a file, and in a batch of changes. With the longest verifiers that makes 175 kB. */
    private static final int MAX_NAMES = 256;

    private static final int MAX_FILE_BYTES = MAX_NAMES * 64;

    /** More files than this are left for the next batch. */
    private static final int MAX_FILES = 1000;

    private static final int MAX_PAGE_LOGINS = 1000;

    /** Artery drops a message of more than 256 KiB. */
    private static final int MAX_PAGE_BYTES = 240_000;

    /** The serializer adds this many bytes to a login's name and verifier. */
    private static final int BYTES_PER_LOGIN = 40;

    private static final String NAMED = "AND rolname = ANY (?::name[]) ORDER BY rolname";
    private static final String PAGE = "AND rolname > ?::name ORDER BY rolname LIMIT " + (MAX_PAGE_LOGINS + 1);

    /** A new or changed row has another xmin than the row that it replaces, so the count or the sum changes. */
    private static final String VERSION = """
            SELECT concat(count(*), ' ', sum(xmin::text::bigint))
            FROM (SELECT xmin FROM pg_authid UNION ALL SELECT xmin FROM pg_subscription) every_row""";

    /** The sessions' files that a reading of all logins settles, and the roles that they name. */
    record ChangeFiles(List<Path> paths, List<String> roles) {}

    /** Says what the next batch reads. */
    public sealed interface Position {

        /** The roles that the sessions' files name. */
        Position CHANGES = new Changes();

        /** All logins, from the first. */
        Position BEGINNING = new Page("", new ChangeFiles(List.of(), List.of()));

        record Changes() implements Position {}

        /** @param files the files that existed before the first page was read; the last batch settles them */
        record Page(String after, ChangeFiles files) implements Position {}

        /**
         * The roles that those files name, after the last page. A page cannot say that a session has ended a login which
         * the catalog has only kept for the undo of a restore.
         */
        record Names(List<String> roles, List<Path> files) implements Position {}
    }

    /**
     * @param files the sessions' files that this batch settles, together with the pages that follow it
     * @param next  what must be read before the files are settled
     * @param full  whether files may have been left for another batch
     */
    public record Batch(
            LoginScope scope, List<RoleLogin> logins, List<Path> files, Optional<Position> next, boolean full) {}

    /** Passes the changes of shared roles on, for which the same sessions wait. */
    public interface SharedChanges {
        void publish() throws IOException, SQLException;
    }

    private LoginReader() {}

    /** The files are listed before the roles are read, so the batch has everything that their sessions committed. */
    public static Batch read(Connection connection, Path pgdata, Position position, SharedChanges shared)
            throws IOException, SQLException {
        if (position instanceof Position.Page page && !page.after().isEmpty()) {
            return readPage(connection, page.after(), page.files());
        }
        if (position instanceof Position.Names names) {
            return readNames(connection, names);
        }
        List<Path> files = changeFiles(pgdata);
        if (position instanceof Position.Page || !files.isEmpty()) {
            shared.publish();
        }
        return position instanceof Position.Page ? readAll(connection, files) : readChanges(connection, files);
    }

    /** Returns a text that changes with every role and every subscription. */
    static String version(Connection connection) throws SQLException {
        return AgentStatements.column(connection, VERSION).getFirst();
    }

    /** Whether a session has left a file that no saved batch has settled. */
    public static boolean hasUnsentChanges(Path pgdata) throws IOException {
        return !changeFiles(pgdata).isEmpty();
    }

    /** Lets the sessions continue that wait for these files. */
    public static void releaseSessions(List<Path> files) throws IOException {
        for (Path file : files) {
            Files.deleteIfExists(file);
        }
    }

    private static List<Path> changeFiles(Path pgdata) throws IOException {
        List<Path> found = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(pgdata, CHANGE_FILES)) {
            for (var each = files.iterator(); each.hasNext() && found.size() < MAX_FILES; ) {
                found.add(each.next());
            }
        }
        return List.copyOf(found);
    }

    private static Batch readChanges(Connection connection, List<Path> files) throws IOException, SQLException {
        Set<String> roles = new TreeSet<>();
        int taken = 0;
        for (Path file : files) {
            List<String> names = names(file);
            if (names.isEmpty()) {
                return readAll(connection, files);
            }
            if (taken > 0 && roles.size() + names.size() > MAX_NAMES) {
                break;
            }
            roles.addAll(names);
            taken++;
        }
        LoginScope scope = LoginScope.named(List.copyOf(roles));
        boolean full = taken < files.size() || taken == MAX_FILES;
        return new Batch(scope, logins(connection, scope), files.subList(0, taken), Optional.empty(), full);
    }

    private static Batch readNames(Connection connection, Position.Names names) throws SQLException {
        List<String> roles = names.roles();
        int count = Math.min(roles.size(), MAX_NAMES);
        LoginScope scope = LoginScope.named(roles.subList(0, count));
        return new Batch(
                scope,
                logins(connection, scope),
                names.files(),
                namesOf(roles.subList(count, roles.size()), names.files()),
                names.files().size() == MAX_FILES);
    }

    private static Optional<Position> namesOf(List<String> roles, List<Path> files) {
        return roles.isEmpty() ? Optional.empty() : Optional.of(new Position.Names(roles, files));
    }

    private static Batch readAll(Connection connection, List<Path> files) throws IOException, SQLException {
        Set<String> roles = new TreeSet<>();
        for (Path file : files) {
            roles.addAll(names(file));
        }
        // This name only asks for a comparison of the shared roles.
        roles.remove("");
        return readPage(connection, "", new ChangeFiles(files, List.copyOf(roles)));
    }

    /** Returns no names if any role may have changed. */
    private static List<String> names(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            String names = new String(in.readNBytes(MAX_FILE_BYTES), UTF_8);
            return names.isEmpty()
                    ? List.of()
                    : List.of(names.substring(0, names.length() - 1).split("\0", -1));
        }
    }

    private static Batch readPage(Connection connection, String after, ChangeFiles files) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(RoleLogin.selectOwn(connection) + PAGE)) {
            query.setString(1, after);
            List<RoleLogin> found = logins(query);
            List<RoleLogin> page = found.subList(0, fitting(found));
            Optional<String> through =
                    page.size() < found.size() ? Optional.of(page.getLast().role()) : Optional.empty();
            return new Batch(
                    LoginScope.range(after, through),
                    page,
                    files.paths(),
                    through.<Position>map(last -> new Position.Page(last, files))
                            .or(() -> namesOf(files.roles(), files.paths())),
                    files.paths().size() == MAX_FILES);
        }
    }

    /** Returns how many of these logins fit into a page. */
    private static int fitting(List<RoleLogin> logins) {
        int count = 0;
        int bytes = 0;
        for (RoleLogin login : logins) {
            bytes += (login.role() + login.verifier()).getBytes(UTF_8).length + BYTES_PER_LOGIN;
            if (count == MAX_PAGE_LOGINS || bytes > MAX_PAGE_BYTES) {
                break;
            }
            count++;
        }
        return count;
    }

    private static List<RoleLogin> logins(Connection connection, LoginScope named) throws SQLException {
        try (PreparedStatement query = connection.prepareStatement(RoleLogin.selectOwn(connection) + NAMED)) {
            query.setArray(1, connection.createArrayOf("text", named.roles().toArray(String[]::new)));
            return logins(query);
        }
    }

    private static List<RoleLogin> logins(PreparedStatement query) throws SQLException {
        List<RoleLogin> logins = new ArrayList<>();
        try (ResultSet rows = query.executeQuery()) {
            while (rows.next()) {
                logins.add(RoleLogin.of(rows));
            }
        }
        return List.copyOf(logins);
    }
}
