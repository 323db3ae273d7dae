package io.spg99.client.each;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads a program's output line by line, and finds the line that explains a failure. It keeps only a few lines. */
final class ErrorLines {

    /** The patterns look only at this much of a line. */
    private static final int MAX_LINE = 2000;

    private static final int MAX_ERROR = 300;

    /** Colours, movements of the cursor, and the frames of a spinner. */
    private static final Pattern DECORATION =
            Pattern.compile("\u001B\\[[0-9;?]*[ -/]*[@-~]|\\[[\u2800-\u28FF]] [^\u001B]*?\\.\\.\\.");

    /** Flyway, Rails and psql put their own words before PostgreSQL's. */
    private static final Pattern OF_POSTGRES = Pattern.compile("\\b(?:ERROR|FATAL|PANIC): +\\S.*");

    /**
     * How psql, Ruby, Perl, PHP, PgJDBC, psycopg, asyncpg, lib/pq and pgx print an error of the server. A row of a
     * table and a notice can quote one, so a line with a bar or a notice's level does not count.
     */
    private static final Pattern OF_DRIVER = Pattern.compile("^(?!.*\\b(?:NOTICE|WARNING|INFO|LOG|DEBUG):  )(?:"
            + "(?:psql:.*?: )?(?:ERROR|FATAL|PANIC):  "
            + "|(?:[^\\s|][^|]*?)?(?:(?:PG::\\w+|DBD::Pg::.* failed|SQLSTATE\\[\\w{5}].*|PSQLException):"
            + " (?:\\d )?(?:ERROR|FATAL|PANIC): "
            + "|\\b(?:psycopg2?\\.errors|asyncpg\\.exceptions)\\.\\w+[:)]|\\bpq: |\\(SQLSTATE \\w{5}\\)))");

    /** node-postgres prints its message, a stack, and then this field. */
    private static final Pattern SEVERITY = Pattern.compile(" +severity: '(?:ERROR|FATAL|PANIC)'");

    private static final Pattern OF_PROGRAM =
            Pattern.compile("(?i)(?:error|exception)\\)?:\\s*\\S|\\(psycopg2?\\.\\S+\\)|^\\s*fatal: ");

    private static final Pattern OF_NODE = Pattern.compile("\\w*[Ee]rror: ");

    private static final Pattern OF_STACK = Pattern.compile("\\s+(?:at |from \\S+:\\d|File \"|\\.\\.\\. \\d+ )");

    /** Liquibase's headings look like errors themselves, and Node.js prints its warnings last. */
    private static final Pattern NO_CAUSE =
            Pattern.compile("ERROR: Exception (?:Details|Primary (?:Class|Source))|^\\(node:\\d+\\) |^\\(Use `node ");

    /**
     * How the platform, libpq, PgJDBC, node-postgres, lib/pq and pgx report the loss of an open connection. The Gateway
     * cannot see a loss between two statements, if the network has caused it.
     */
    private static final Pattern LOST = Pattern.compile(
            "transaction resolution unknown|did not report the outcome|the writer was lost|terminating connection due to"
                    + "|server closed the connection|connection to server was lost|could not receive data from server"
                    + "|SSL SYSCALL error|SSL connection has been closed|I/O error occurred while sending to the backend"
                    + "|Connection terminated unexpectedly|unexpected EOF$|driver: bad connection|ECONNRESET"
                    + "|connection reset by peer");

    /** These words begin libpq's message about a connection that it could not open. */
    private static final String NOT_OPENED = "connection to server at ";

    // The last line of each kind; empty if there is none.
    private String postgresError = "";
    private String programError = "";
    private String lastLine = "";

    private boolean lostConnection;
    private boolean notOpened;
    private boolean certain;

    void add(String text) {
        String line = DECORATION
                .matcher(text.substring(0, Math.min(text.length(), MAX_LINE)))
                .replaceAll("");
        if (OF_STACK.matcher(line).lookingAt()) {
            certain |=
                    lastLine.equals(programError) && OF_NODE.matcher(lastLine).lookingAt();
            return;
        }
        if (line.codePoints().noneMatch(Character::isLetterOrDigit)
                || NO_CAUSE.matcher(line).find()) {
            return;
        }
        Matcher postgres = OF_POSTGRES.matcher(line);
        boolean ofDriver = OF_DRIVER.matcher(line).lookingAt();
        if (postgres.find()) {
            notePostgres(postgres.group().replaceFirst(": +", ": "), ofDriver);
        } else if (ofDriver || OF_PROGRAM.matcher(line).find()) {
            programError = line;
        }
        certain |= ofDriver || SEVERITY.matcher(line).lookingAt();
        notOpened |= line.contains(NOT_OPENED);
        lostConnection |= !line.contains(NOT_OPENED) && LOST.matcher(line).find();
        lastLine = line;
    }

    /** After an error, each further statement of its transaction fails with the same useless message. */
    private void notePostgres(String error, boolean ofDriver) {
        boolean follows = error.contains("current transaction is aborted") || (certain && !ofDriver);
        if (postgresError.isEmpty() || !follows) {
            postgresError = error;
        }
    }

    boolean hasLostConnection() {
        return lostConnection;
    }

    boolean couldNotConnect() {
        return notOpened && !lostConnection;
    }

    /** Whether there is an error of PostgreSQL or an exception of Node.js, and not only a line that looks like one. */
    boolean hasCertainError() {
        return certain;
    }

    /** Returns the empty text if no line looks like an error. */
    String error() {
        return shortened(postgresError.isEmpty() ? programError : postgresError);
    }

    /** Returns the last line with words that is no part of a stack, or the empty text. */
    String lastLine() {
        return shortened(lastLine);
    }

    private static String shortened(String text) {
        String line = text.strip();
        return line.length() > MAX_ERROR ? line.substring(0, MAX_ERROR) + "…" : line;
    }
}
