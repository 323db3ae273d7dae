package io.spg99.benchmarks.workload;

import io.spg99.base.file.FileTree;
import io.spg99.benchmarks.measure.CommonSteps;
import io.spg99.harness.LocalPostgres;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A stock primary, and a standby that has all it acknowledges. */
public final class StockPair implements AutoCloseable {

    private static final String NAME = "standby";

    private final Path directory;
    private final Map<String, String> settings;
    private LocalPostgres primary;
    private @Nullable LocalPostgres standby;
    private int made;

    /** @param directory a new directory for both servers */
    public StockPair(Path directory, Map<String, String> settings) throws IOException {
        this.directory = directory;
        this.settings = settings;
        this.primary = LocalPostgres.create(directory.resolve("first"));
    }

    /** Call it before {@link #start}. */
    public void fill(int accounts) throws IOException, SQLException {
        primary.start();
        new StockDatabase(primary, directory.resolve("copy"), accounts).fill();
        primary.stop();
    }

    /** Starts the primary and a new standby, and returns when a commit has reached both. */
    public void start() throws IOException, SQLException {
        made++;
        LocalPostgres next = primary.standby(directory.resolve("standby" + made), NAME);
        standby = next;
        settings.forEach(primary::set);
        settings.forEach(next::set);
        primary.set("synchronous_standby_names", NAME);
        primary.start();
        next.launch();
        CommonSteps.executeAndClose(
                primary.connect(),
                "CREATE TABLE IF NOT EXISTS lost (at timestamptz)",
                "INSERT INTO lost VALUES (now())");
    }

    /** Returns a URL that connects to whichever server accepts writes. */
    public String jdbcUrl() {
        return "jdbc:postgresql://127.0.0.1:%d,127.0.0.1:%d/postgres?sslmode=disable&targetServerType=primary&hostRecheckSeconds=0"
                .formatted(primary.port(), Objects.requireNonNull(standby).port());
    }

    public void failOver() throws SQLException {
        primary.kill();
        CommonSteps.executeAndClose(Objects.requireNonNull(standby).connect(), "SELECT pg_promote()");
    }

    /** Call it after {@link #failOver}. The promoted server is the primary of the next start. */
    public void stop() throws IOException {
        FileTree.delete(primary.data());
        primary = Objects.requireNonNull(standby);
        standby = null;
        primary.stop();
    }

    @Override
    public void close() throws IOException {
        if (standby != null) {
            standby.close();
        }
        primary.close();
    }
}
