package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.SocketSecret;
import io.spg99.base.socket.UnixSocketFactory;
import io.spg99.catalog.sql.Queries;
import io.spg99.compute.image.BaseImages;
import io.spg99.operations.recovery.RecoveryRecords;
import io.spg99.storage.agent.AgentStatements;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.Properties;

/**
 * Gives a test the access of a running generation's agent: the superuser's login over the compute's Unix socket, and
 * its files.
 */
public final class WriterAgent {

    private final Path pgdata;

    private WriterAgent(Path pgdata) {
        this.pgdata = pgdata;
    }

    /** Returns the agent of a generation that runs below a platform's data directory. */
    public static WriterAgent of(Path data, String databaseId, long generation) throws IOException {
        return new WriterAgent(data.resolve("postgres")
                .toRealPath()
                .resolve("run")
                .resolve(databaseId)
                .resolve(String.valueOf(generation)));
    }

    /** Returns the agent of a database's server, or nothing if the database has no server or several. */
    public static Optional<WriterAgent> ofOnlyServer(Path data, String databaseId) {
        List<Path> directories = PostgresProcesses.ofDatabase(data, databaseId).stream()
                .map(PostgresProcesses::workingDirectory)
                .filter(Path::isAbsolute)
                .distinct()
                .toList();
        return directories.size() == 1 ? Optional.of(new WriterAgent(directories.getFirst())) : Optional.empty();
    }

    /** Returns the agent of the demo database, which must be awake. */
    public static WriterAgent ofDemo(DevProcess dev) throws IOException {
        return of(dev, dev.get("database"));
    }

    /** Returns the agent of an awake database of the demo tenant. */
    public static WriterAgent of(DevProcess dev, String name) throws IOException {
        var database = dev.api().database(dev.get("tenant"), name);
        return of(
                dev.data(),
                database.path("id").asText(),
                database.path("generation").asLong());
    }

    /** Returns the agent of the system database, which has the catalog and the journal. */
    public static WriterAgent ofSystem(DevProcess dev) {
        return new WriterAgent(PostgresProcesses.workingDirectory(
                PostgresProcesses.postmaster(dev.data(), RecoveryRecords.DATABASE_ID)));
    }

    /** Returns the server's data directory. */
    public Path directory() {
        return pgdata;
    }

    /** Size of the WAL on the compute's disk. */
    public long walMegabytes() throws IOException {
        return FileTree.children(pgdata.resolve("pg_wal")).stream()
                        .mapToLong(file -> file.toFile().length())
                        .sum()
                >> 20;
    }

    /** Makes PostgreSQL remove at once the WAL that it need not keep. */
    public void checkpoint() throws IOException, SQLException {
        try (Connection connection = connect(BaseImages.AGENT_DATABASE)) {
            AgentStatements.execute(connection, "CHECKPOINT");
        }
    }

    public long number(String query) throws IOException, SQLException {
        try (Connection connection = connect(BaseImages.AGENT_DATABASE)) {
            return Queries.one(connection, query, Queries.NUMBER);
        }
    }

    /** Connects as the superuser to one of the server's databases. */
    public Connection connect(String database) throws IOException, SQLException {
        Path socket = FileTree.children(pgdata).stream()
                .filter(file -> file.getFileName().toString().matches("\\.s\\.PGSQL\\.[0-9]+"))
                .findFirst()
                .orElseThrow(() -> new IOException("no server runs in " + pgdata));
        Properties properties = new Properties();
        properties.setProperty("user", BaseImages.SUPERUSER);
        properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
        properties.setProperty("socketFactoryArg", socket.toString());
        properties.setProperty("sslmode", "disable");
        properties.setProperty("password", SocketSecret.of(socket));
        return DriverManager.getConnection("jdbc:postgresql://localhost/" + database, properties);
    }
}
