package io.spg99.client.each;

import io.spg99.client.api.DatabaseName;
import io.spg99.client.command.Call;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Progress;
import io.spg99.client.io.StatusLine;
import io.spg99.client.postgres.Endpoint;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.Plural;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * {@code spg99 each --sql}. Several databases run the query at a time, and print their rows in the selection's order.
 */
final class EachQuery {

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final List<Selected> databases;
    private final EachRows rows;

    /** The position of the database that may print. */
    private int turn;

    private EachQuery(Call call, List<Selected> databases) {
        this.call = call;
        this.progress = StatusLine.progress(call.caller());
        this.access = new EachAccess(call, progress);
        this.databases = databases;
        this.rows = new EachRows(
                call.output(), databases.stream().map(Selected::name).toList(), call.has("--spreadsheet"));
    }

    static void run(Call call) throws IOException {
        EachFilter filter = new EachFilter(call);
        List<Selected> databases = new EachSelection(call, filter).select();
        if (call.has("--dry-run")) {
            EachReport.printPlan(call, databases);
        } else {
            if (!databases.isEmpty()) {
                new EachQuery(call, databases).run();
            }
            filter.sayNextTime(false);
        }
    }

    private void run() {
        EachStage stage = new EachStage(call, progress, "Querying", databases.size(), Integer.MAX_VALUE);
        try (stage) {
            stage.run(databases, EachOptions.parallel(call), others -> true, this::queryInTurn);
        }
        rows.flush();
        List<EachResult> results = stage.results().stream()
                .sorted(Comparator.comparing(result -> result.database().name().toString()))
                .toList();
        EachReport.failures(call, results).forEach(call::say);
        long missing =
                databases.size() - results.stream().filter(EachResult::isDone).count();
        if (missing > 0) {
            throw EachResult.failure(
                    results,
                    "the result lacks rows of %d of %s".formatted(missing, Plural.of(databases.size(), "database")));
        }
    }

    private EachResult queryInTurn(Selected database) {
        try {
            return access.ifExists(
                    database, (name, fields) -> access.waking(name, fields, () -> query(database, name)));
        } finally {
            awaitTurn(database);
            passTurn();
        }
    }

    /** A result that has to wait is read to its end first, so that its session holds no locks meanwhile. */
    private EachResult query(Selected database, DatabaseName name) {
        Duration limit = EachOptions.runTimeout(call).orElse(Duration.ZERO);
        try (ReadOnlyQuery query = ReadOnlyQuery.run(endpoint(access.dsn(name)), call.required("--sql"), limit)) {
            if (!hasTurn(database)) {
                query.spool(spoolDirectory(), call.output()::requireOpen);
            }
            awaitTurn(database);
            print(database.name(), query.rows());
            return EachResult.of(database, Status.SUCCEEDED);
        } catch (TransferFailure e) {
            return EachResult.failed(database, String.valueOf(e.getMessage()));
        }
    }

    private void print(DatabaseName name, QueryRows result) {
        do {
            List<List<Optional<String>>> batch = result.nextBatch();
            // The line of progress must not get between the rows.
            synchronized (progress) {
                StatusLine.clear(call.caller());
                rows.print(name, result.columns(), batch);
                if (result.isAtWideRow()) {
                    rows.printWide(name, result);
                }
            }
            call.output().requireOpen();
        } while (!result.hasEnded());
    }

    /** Many systems keep {@code /tmp} in memory. */
    private Path spoolDirectory() {
        Path onDisk = Path.of("/var/tmp");
        return call.caller()
                .variable("TMPDIR")
                .map(call.caller().directory()::resolve)
                .orElseGet(() -> Files.isWritable(onDisk) ? onDisk : Path.of(System.getProperty("java.io.tmpdir")));
    }

    private Endpoint endpoint(Dsn dsn) {
        return EachVerification.of(call.caller())
                .map(wanted -> wanted.endpoint(dsn))
                .orElseGet(dsn::endpoint);
    }

    private synchronized boolean hasTurn(Selected database) {
        return databases.get(turn).equals(database);
    }

    /** The wait ends, because the stage begins the databases in this order, and each one passes its turn on. */
    private synchronized void awaitTurn(Selected database) {
        try {
            while (!hasTurn(database)) {
                wait();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted", e);
        }
    }

    private synchronized void passTurn() {
        turn++;
        notifyAll();
    }
}
