package io.spg99.snapshot.readthrough;

import static io.spg99.testrules.WaitLimits.HANG;

import io.spg99.base.socket.UnixSocketFactory;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.postgresql.Driver;

/** A data directory with PostgreSQL over it, with or without read-through. */
final class TestCluster implements AutoCloseable {

    private static final Map<String, String> SETTINGS = Map.of(
            "listen_addresses", "",
            "unix_socket_directories", ".",
            "fsync", "off",
            "full_page_writes", "off",
            "shared_buffers", "32MB",
            "max_wal_size", "2GB");

    final Path pgdata;
    private final Map<String, String> environment;
    private final RunningPostgres server;

    private TestCluster(Path pgdata, Map<String, String> environment) throws Exception {
        this.pgdata = pgdata;
        this.environment = environment;
        this.server = Files.exists(pgdata.resolve("standby.signal"))
                ? TestServers.shared().startStandby(pgdata, environment, SETTINGS)
                : TestServers.shared().start(pgdata, environment, SETTINGS);
    }

    static TestCluster start(Path pgdata, Map<String, String> environment) throws Exception {
        return new TestCluster(pgdata, environment);
    }

    static Path initdb() throws IOException {
        return TestServers.shared().initdb("postgres");
    }

    /** Everything of a data directory but its relation files, and these files' sizes. */
    static SortedMap<RelationFile, Integer> copyWithoutRelations(Path original, Path copy) throws IOException {
        TestServers servers = TestServers.shared();
        SortedMap<RelationFile, Integer> sizes = new TreeMap<>();
        servers.user().createPrivateDirectory(copy);
        try (Stream<Path> paths = Files.walk(original)) {
            for (Path path : paths.skip(1).toList()) {
                String name = original.relativize(path).toString();
                Optional<RelationFile> file = RelationFile.parse(name);
                if (Files.isDirectory(path)) {
                    servers.user().createPrivateDirectory(copy.resolve(name));
                } else if (file.isPresent()) {
                    sizes.put(file.get(), Math.toIntExact(Files.size(path) / RelationFile.BLOCK));
                } else {
                    Files.copy(path, copy.resolve(name));
                    servers.user().own(copy.resolve(name));
                }
            }
        }
        return sizes;
    }

    /** Reads the files of a data directory on which no server runs. */
    static BlockSource source(Path original) {
        return (file, first, count) -> CompletableFuture.supplyAsync(() -> {
            ByteBuffer blocks = ByteBuffer.allocateDirect(count * RelationFile.BLOCK);
            try (FileChannel channel = FileChannel.open(original.resolve(file.path()), StandardOpenOption.READ)) {
                while (blocks.hasRemaining()) {
                    if (channel.read(blocks, (long) first * RelationFile.BLOCK + blocks.position()) < 0) {
                        throw new IOException("short file: file=" + file);
                    }
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            return blocks.flip();
        });
    }

    Connection connect(String database) throws SQLException {
        Properties properties = new Properties();
        properties.setProperty("user", "postgres");
        properties.setProperty("socketFactory", UnixSocketFactory.class.getName());
        properties.setProperty(
                "socketFactoryArg", pgdata.resolve(".s.PGSQL.5432").toString());
        properties.setProperty("sslmode", "disable");
        properties.setProperty("gssEncMode", "disable");
        Connection connection = new Driver().connect("jdbc:postgresql://localhost/" + database, properties);
        if (connection == null) {
            throw new SQLException("PgJDBC does not know its own URL");
        }
        return connection;
    }

    void execute(String... statements) throws SQLException {
        try (Connection connection = connect("postgres");
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    String query(String database, String sql) throws SQLException {
        try (Connection connection = connect(database);
                Statement statement = connection.createStatement();
                ResultSet rows = statement.executeQuery(sql)) {
            StringBuilder text = new StringBuilder();
            while (rows.next()) {
                text.append(rows.getString(1)).append('\n');
            }
            return text.toString().strip();
        }
    }

    String query(String sql) throws SQLException {
        return query("postgres", sql);
    }

    /** Bytes that a directory takes on disk. */
    static long diskUse(Path directory) throws IOException {
        String words = Programs.run(List.of("/usr/bin/du", "-s", "-B1", directory.toString()), Map.of(), "", HANG);
        return Long.parseLong(words.split("\\s", 2)[0]);
    }

    boolean isAlive() {
        return server.isAlive();
    }

    TestCluster restart() throws Exception {
        close();
        return new TestCluster(pgdata, environment);
    }

    @Override
    public void close() throws IOException {
        server.stop(PostgresProcess.Stop.FAST);
    }
}
