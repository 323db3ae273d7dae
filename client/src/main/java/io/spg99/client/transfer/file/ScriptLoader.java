package io.spg99.client.transfer.file;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.SmallQueries;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.FunctionPaths;
import io.spg99.client.transfer.ImportOptions;
import io.spg99.client.transfer.Privileges;
import io.spg99.client.transfer.Restore;
import io.spg99.client.transfer.Roles;
import io.spg99.client.transfer.SourceSettings;
import io.spg99.client.transfer.dump.BadDump;
import io.spg99.client.transfer.dump.DumpScript;
import io.spg99.client.transfer.dump.DumpStatement;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.postgresql.copy.CopyIn;
import org.postgresql.core.BaseConnection;
import org.postgresql.core.TransactionState;

/** Runs the statements of a dump in one session of the owner, and stops at the first error. */
final class ScriptLoader {

    /** INSERT statements are sent together up to this length, because each commit waits for the Safekeepers. */
    private static final int BATCH_CHARS = 1 << 18;

    private static final long ASK_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final Pattern ROW_OF_COPY = Pattern.compile("COPY .*?, line (\\d+)");

    private final BaseConnection connection;
    private final ImportOptions options;
    private final Privileges privileges;
    private final BooleanSupplier tooFarAhead;
    private final List<DumpStatement> inserts = new ArrayList<>();
    private final List<DumpStatement> last = new ArrayList<>();
    private boolean hasNewFunctions;
    private boolean hasNewObjects;
    private int sessions = 1;
    private long insertChars;
    private long lastAsked = System.nanoTime();

    /**
     * @param connection in the simple query mode, in which the driver does not split a statement again
     * @param tooFarAhead whether the load must wait for the platform's snapshots
     */
    ScriptLoader(Connection connection, ImportOptions options, BooleanSupplier tooFarAhead) throws SQLException {
        this.tooFarAhead = tooFarAhead;
        this.connection = connection.unwrap(BaseConnection.class);
        this.options = options;
        this.privileges = new Privileges(connection);
        beginSession();
    }

    /** A script that connects again expects the settings of a new session. */
    private void beginSession() throws SQLException {
        SmallQueries.execute(connection, "RESET ROLE; RESET ALL; SET standard_conforming_strings = on");
        SmallQueries.useBuiltInNames(connection);
        useStored("timezone", "UTC");
        // The driver reads only dates in the ISO style, so only their order is taken.
        String style =
                SourceSettings.ofOwner(connection, "datestyle").orElse("").toLowerCase(Locale.ROOT);
        SmallQueries.execute(
                connection,
                "SET datestyle = ISO, "
                        + (style.contains("ymd") ? "YMD" : style.matches(".*(dmy|german|\\beuro).*") ? "DMY" : "MDY"));
        SmallQueries.execute(connection, "RESET search_path");
    }

    /** The driver begins with this machine's time zone, and a stored value can name what the dump has since created. */
    private void useStored(String name, String otherwise) throws SQLException {
        String value = SourceSettings.ofOwner(connection, name).orElse(otherwise);
        SmallQueries.text(connection, "SELECT pg_catalog.set_config(?, ?, false)", name, value);
    }

    /** Runs all statements but those for {@link #finish} and those about the database itself. */
    void load(DumpScript script, Roles roles, Progress progress) throws IOException {
        for (Optional<DumpStatement> next = script.next(); next.isPresent(); next = script.next()) {
            DumpStatement statement = next.get();
            StatementTreatment treatment = StatementTreatment.of(statement, options);
            awaitSnapshots();
            if (treatment != StatementTreatment.INSERT || insertChars >= BATCH_CHARS || script.sessions() != sessions) {
                sendInserts();
            }
            if (script.sessions() != sessions) {
                sessions = script.sessions();
                connectAgain(statement);
            }
            lendPaths(statement, treatment);
            switch (treatment) {
                case RUN -> run(statement, StatementTreatment.sql(statement, roles));
                case COPY -> copy(statement, script);
                case INSERT -> {
                    inserts.add(statement);
                    insertChars += statement.text().length();
                }
                case PRIVILEGE -> grant(statement);
                case LAST -> last.add(statement);
                case SETTING, OF_DATABASE, LEAVE_OUT -> {}
            }
        }
        sendInserts();
        if (!isOutsideTransaction()) {
            throw new BadDump("the file ends in a transaction: a BEGIN has no COMMIT");
        }
        privileges.report(progress);
    }

    private void connectAgain(DumpStatement next) throws BadDump {
        if (!isOutsideTransaction()) {
            throw BadDump.at(next.line(), "the \\connect before this line is in a transaction: a BEGIN has no COMMIT");
        }
        try {
            beginSession();
        } catch (SQLException e) {
            throw failed(next.line(), next, e);
        }
    }

    /** A table's definition can run a function, and so can its rows. By then the function can name further tables. */
    private void lendPaths(DumpStatement statement, StatementTreatment treatment) throws BadDump {
        boolean rows = treatment == StatementTreatment.COPY
                || treatment == StatementTreatment.INSERT
                || treatment == StatementTreatment.LAST;
        boolean table = statement.startsWith("CREATE") && (statement.has(1, "TABLE") || statement.contains("INDEX"));
        try {
            // A script that does not empty the path, as pg_dump does, runs its functions as under psql.
            if ((rows ? hasNewObjects : table && hasNewFunctions)
                    && SmallQueries.text(connection, "SHOW search_path").matches("(\"\")?")) {
                FunctionPaths.lend(connection);
            }
        } catch (SQLException e) {
            throw failed(statement.line(), statement, e);
        }
        hasNewFunctions = (statement.startsWith("CREATE") && statement.contains("FUNCTION"))
                || (hasNewFunctions && !rows && !table);
        hasNewObjects = !rows && (hasNewObjects || statement.startsWith("CREATE"));
    }

    /** Call it when the roles are mapped. */
    void finish() throws SQLException, BadDump {
        SmallQueries.execute(connection, "RESET ROLE");
        String scriptsPath = SmallQueries.text(connection, "SHOW search_path");
        SmallQueries.useBuiltInNames(connection);
        useStored("default_text_search_config", "pg_catalog.english");
        Restore.withoutForcedPolicies(connection, () -> {
            try {
                SmallQueries.text(connection, "SELECT set_config('search_path', ?, false)", scriptsPath);
            } catch (SQLException e) {
                throw TransferFailure.of("cannot restore the script's search_path", e);
            }
            for (DumpStatement statement : last) {
                run(statement, statement.text());
            }
        });
    }

    private void awaitSnapshots() {
        if (System.nanoTime() - lastAsked >= ASK_NANOS) {
            while (tooFarAhead.getAsBoolean()) {
                LockSupport.parkNanos(ASK_NANOS);
            }
            lastAsked = System.nanoTime();
        }
    }

    private boolean isOutsideTransaction() {
        return connection.getTransactionState() == TransactionState.IDLE;
    }

    private void run(DumpStatement statement, String sql) throws BadDump {
        try {
            SmallQueries.execute(connection, sql);
        } catch (SQLException e) {
            throw failed(statement.line(), statement, e);
        }
    }

    private void grant(DumpStatement statement) throws BadDump {
        // An ignored error would roll back the file's transaction unnoticed.
        if (!isOutsideTransaction()) {
            run(statement, statement.text());
            return;
        }
        try {
            privileges.grant(statement.text());
        } catch (SQLException e) {
            throw failed(statement.line(), statement, e);
        }
    }

    private void sendInserts() throws BadDump {
        if (inserts.isEmpty()) {
            return;
        }
        try {
            SmallQueries.execute(
                    connection, inserts.stream().map(DumpStatement::text).collect(Collectors.joining(";")));
        } catch (SQLException e) {
            // The statements were rolled back together, so running them one by one finds the line.
            if (isOutsideTransaction()) {
                for (DumpStatement insert : inserts) {
                    run(insert, insert.text());
                }
            }
            throw new BadDump("lines %d to %d: an INSERT failed: %s"
                    .formatted(inserts.getFirst().line(), inserts.getLast().line(), TransferFailure.reason(e)));
        }
        inserts.clear();
        insertChars = 0;
    }

    private void copy(DumpStatement statement, DumpScript script) throws IOException {
        try {
            CopyIn copy = connection.getCopyAPI().copyIn(statement.text());
            script.copyRows((bytes, offset, length) -> {
                awaitSnapshots();
                copy.writeToCopy(bytes, offset, length);
            });
            copy.endCopy();
        } catch (SQLException e) {
            Matcher row = ROW_OF_COPY.matcher(String.valueOf(e.getMessage()));
            throw failed(statement.line() + (row.find() ? Long.parseLong(row.group(1)) : 0), statement, e);
        }
    }

    private static BadDump failed(long line, DumpStatement statement, SQLException e) {
        return BadDump.at(line, statement.keywords() + " failed: " + TransferFailure.reason(e));
    }
}
