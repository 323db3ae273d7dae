package io.spg99.client.transfer;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.pgwire.SqlSplitter;
import io.spg99.pgwire.SqlText;
import io.spg99.settings.Plural;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLWarning;
import java.sql.Statement;
import java.util.List;
import java.util.stream.Stream;
import org.postgresql.core.Encoding;

/**
 * Runs the GRANT and REVOKE statements that pg_restore prints for an archive. pg_restore cannot run them itself: it
 * uses SET SESSION AUTHORIZATION for a privilege that a role has passed on, and it would stop at a grant on a function
 * of an extension, which belongs to the platform.
 */
public final class Privileges {

    private static final String AUTHORIZATION = "SET SESSION AUTHORIZATION ";

    /** The object is the platform's, or belongs to an extension that is left out or has another version here. */
    private static final List<String> SKIPPED_STATES = List.of("42501", "42883", "42P01", "3F000");

    /** A missing type of such an extension and a missing role share this state. */
    private static final String UNDEFINED_OBJECT = "42704";

    /** PostgreSQL only warns if the user has some privilege on the object, but may not grant or revoke this one. */
    private static final List<String> WITHOUT_EFFECT = List.of("01006", "01007");

    private final Connection connection;
    private Charset charset = StandardCharsets.UTF_8;
    private long skipped;
    private String firstReason = "";

    public Privileges(Connection connection) {
        this.connection = connection;
    }

    /** Returns the number of statements that were left out. */
    static long apply(InputStream script, Connection connection, Progress progress) throws IOException {
        Privileges privileges = new Privileges(connection);
        // Each byte is one character here, because the script names its encoding in one of its first statements.
        BufferedReader lines = new BufferedReader(new InputStreamReader(script, StandardCharsets.ISO_8859_1));
        try {
            for (String statement = next(lines); !statement.isEmpty(); statement = next(lines)) {
                privileges.run(statement);
            }
        } catch (SQLException e) {
            throw TransferFailure.of("cannot grant the source's privileges", e);
        }
        privileges.report(progress);
        return privileges.skipped;
    }

    public void report(Progress progress) {
        if (skipped > 0) {
            progress.say("GRANT and REVOKE have no effect on an extension's objects (%s). The first: %s"
                    .formatted(Plural.of(skipped, "statement"), firstReason));
        }
    }

    /** Returns the empty string at the end. A quoted name can contain semicolons and line breaks. */
    static String next(BufferedReader script) throws IOException {
        StringBuilder statement = new StringBuilder();
        for (int c = script.read(); c >= 0; c = script.read()) {
            if (statement.isEmpty() && (c == '-' || c == '\\')) {
                script.readLine();
            } else if (!statement.isEmpty() || !(SqlSplitter.isSpace(c) || c == ';')) {
                statement.append((char) c);
                if (c == ';') {
                    String first =
                            SqlText.split(statement.toString(), 1).getFirst().sql();
                    if (first.length() < statement.length()) {
                        return first;
                    }
                }
            }
        }
        return "";
    }

    private void run(String bytes) throws SQLException {
        String statement = new String(bytes.getBytes(StandardCharsets.ISO_8859_1), charset);
        if (statement.startsWith("SET client_encoding = ")) {
            charset = charset(statement.replaceAll(".*'(.*)'", "$1"));
        } else if (statement.startsWith(AUTHORIZATION)) {
            SmallQueries.execute(connection, "SET ROLE " + statement.substring(AUTHORIZATION.length()));
        } else if (statement.equals("RESET SESSION AUTHORIZATION")) {
            SmallQueries.execute(connection, "RESET ROLE");
        } else if (Stream.of("GRANT ", "REVOKE ", "ALTER DEFAULT PRIVILEGES ").anyMatch(statement::startsWith)) {
            grant(statement);
        }
    }

    private static Charset charset(String encoding) {
        return Charset.forName(Encoding.getDatabaseEncoding(encoding.equals("SQL_ASCII") ? "UTF8" : encoding)
                .name());
    }

    /** Skips a privilege that cannot be granted here. */
    public void grant(String statement) throws SQLException {
        try (Statement sent = connection.createStatement()) {
            sent.setEscapeProcessing(false);
            sent.execute(statement);
            for (SQLWarning warning = sent.getWarnings(); warning != null; warning = warning.getNextWarning()) {
                if (WITHOUT_EFFECT.contains(String.valueOf(warning.getSQLState()))) {
                    skip(String.valueOf(warning.getMessage()));
                    break;
                }
            }
        } catch (SQLException e) {
            boolean lacksType = UNDEFINED_OBJECT.equals(e.getSQLState())
                    && TransferFailure.reason(e).startsWith("type ");
            if (!lacksType && !SKIPPED_STATES.contains(String.valueOf(e.getSQLState()))) {
                throw e;
            }
            skip(TransferFailure.reason(e));
        }
    }

    private void skip(String reason) {
        if (skipped++ == 0) {
            firstReason = reason;
        }
    }
}
