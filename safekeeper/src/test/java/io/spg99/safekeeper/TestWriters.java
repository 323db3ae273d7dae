package io.spg99.safekeeper;

import io.spg99.base.file.FileTree;
import io.spg99.base.tls.TlsIdentity;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import io.spg99.storage.safekeeper.WalSegmentName;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testsupport.RunningPostgres;
import io.spg99.testsupport.TestCa;
import io.spg99.testsupport.TestServers;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.stream.Stream;

/** A base image of stock PostgreSQL, and generations that are started from it. */
final class TestWriters {

    static final int SEGMENT_SIZE = 1 << 20;
    static final String SUPERUSER = "spg99_agent";

    private final TestServers servers = TestServers.shared();
    private final Path root;
    private final Path image;
    private final TimelineBase base;
    private final TestCa pki;
    private final TlsIdentity compute;
    private final TlsIdentity member;
    private final List<Generation> generations = new ArrayList<>();

    TestWriters() throws Exception {
        root = servers.directory("generations");
        pki = new TestCa(root.resolve("certificates"));
        compute = pki.issue(TlsIdentity.COMPUTE);
        member = pki.issue(TlsIdentity.MEMBER);
        image = servers.initdb(SUPERUSER, "--no-locale", "--encoding=UTF8", "--wal-segsize=" + (SEGMENT_SIZE >> 20));
        base = finishImage();
    }

    TestCa pki() {
        return pki;
    }

    TimelineBase base() {
        return base;
    }

    /** The shutdown checkpoint of the image is the first record of a WAL segment. */
    private TimelineBase finishImage() throws Exception {
        servers.run(
                "postgres",
                List.of("--single", "-D", image.toString(), "postgres"),
                "CREATE ROLE spg99_safekeeper REPLICATION LOGIN;\nSELECT pg_switch_wal();\n");
        ByteBuffer control = ByteBuffer.wrap(Files.readAllBytes(image.resolve("global/pg_control")))
                .order(ByteOrder.LITTLE_ENDIAN);
        long systemIdentifier = control.getLong(0);
        Lsn checkpoint = new Lsn(control.getLong(32));
        Lsn start = checkpoint.segmentStart(SEGMENT_SIZE);
        if (checkpoint.minus(start) != 40) {
            throw new IllegalStateException("the checkpoint is not the first record: " + checkpoint);
        }
        Path segment = image.resolve("pg_wal").resolve(WalSegmentName.of(1, start.segment(SEGMENT_SIZE), SEGMENT_SIZE));
        ByteBuffer wal = ByteBuffer.wrap(Files.readAllBytes(segment)).order(ByteOrder.LITTLE_ENDIAN);
        int length = (40 + wal.getInt(40) + 7) & -8;
        byte[] firstWal = new byte[length];
        wal.get(0, firstWal);
        try (Stream<Path> files = Files.list(image.resolve("pg_wal"))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                Files.delete(file);
            }
        }
        return new TimelineBase(
                new TimelineId("0123456789abcdef0123456789abcdef"), systemIdentifier, SEGMENT_SIZE, start, firstWal);
    }

    /** Starts a generation over the WAL that the sources have, as a compute would. */
    Generation start(int generation, WalHistory history, Lsn end, List<WalSource> sources) throws Exception {
        Path data = root.resolve("generation-" + generation);
        copy(image, servers.user().createPrivateDirectory(data));
        Path wal = data.resolve("pg_wal");
        try (WalSegmentFiles files = new WalSegmentFiles(wal, history, SEGMENT_SIZE)) {
            new WalFetch(base.timeline(), member, "generation-" + generation)
                    .fetch(sources, history, base.start(), end, files);
        }
        int parent = history.last().generation();
        if (parent > 1) {
            StringBuilder lines = new StringBuilder();
            for (int i = 0; i + 1 < history.terms().size(); i++) {
                lines.append(history.terms().get(i).generation())
                        .append('\t')
                        .append(history.terms().get(i + 1).begin())
                        .append("\ttest\n");
            }
            Files.writeString(wal.resolve("%08X.history".formatted(parent)), lines);
        }
        for (int skipped = parent + 1; skipped < generation; skipped++) {
            Files.createFile(wal.resolve("%08X.history".formatted(skipped)));
        }
        Files.createFile(data.resolve("recovery.signal"));
        Path key = data.resolve("server.key");
        Files.copy(compute.key(), key);
        Files.setPosixFilePermissions(key, PosixFilePermissions.fromString("rw-------"));
        Files.copy(compute.certificate(), data.resolve("server.crt"));
        Files.copy(compute.ca(), data.resolve("ca.crt"));
        Files.writeString(data.resolve("postgresql.conf"), """
                fsync = off
                full_page_writes = off
                restart_after_crash = off
                max_wal_senders = 10
                shared_buffers = 16MB
                hot_standby = off
                ssl = on
                ssl_cert_file = 'server.crt'
                ssl_key_file = 'server.key'
                ssl_ca_file = 'ca.crt'
                restore_command = '/bin/false'
                recovery_target_timeline = '%d'
                synchronous_standby_names = 'ANY 2 (sk1, sk2, sk3)'
                wal_keep_size = 0
                wal_recycle = off
                """.formatted(parent));
        Files.writeString(data.resolve("pg_hba.conf"), """
                hostssl replication spg99_safekeeper 127.0.0.1/32 cert map=spg99
                hostssl all spg99_agent 127.0.0.1/32 trust
                """);
        Files.writeString(data.resolve("pg_ident.conf"), "spg99 " + TlsIdentity.SAFEKEEPER + " spg99_safekeeper\n");
        servers.user().ownTree(data);
        // Without hot_standby a server accepts connections only when it has ended recovery.
        Generation started = new Generation(generation, servers.startOnFreePort(data, Map.of()));
        generations.add(started);
        return started;
    }

    private static void copy(Path from, Path to) throws IOException {
        Files.walkFileTree(from, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes)
                    throws IOException {
                Files.createDirectories(to.resolve(from.relativize(directory)));
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.copy(file, to.resolve(from.relativize(file)));
                return FileVisitResult.CONTINUE;
            }
        });
    }

    /** Ends all servers and removes what they wrote. */
    void killAll() throws Exception {
        for (Generation generation : generations) {
            generation.kill();
            PostgresProcess.removeRemains(generation.server.pgdata());
            FileTree.delete(generation.server.pgdata());
        }
        generations.clear();
    }

    void close() throws Exception {
        killAll();
        FileTree.delete(root);
        FileTree.delete(image);
    }

    /** A running server. */
    static final class Generation {
        private final int number;
        private final RunningPostgres server;

        Generation(int number, RunningPostgres server) {
            this.number = number;
            this.server = server;
        }

        int number() {
            return number;
        }

        WriterAddress address() {
            return new WriterAddress("127.0.0.1", server.port(), null, false);
        }

        Path wal() {
            return server.pgdata().resolve("pg_wal");
        }

        Connection connect() throws SQLException {
            Properties properties = new Properties();
            properties.setProperty("user", SUPERUSER);
            properties.setProperty("sslmode", "require");
            return DriverManager.getConnection(server.jdbcUrl("postgres"), properties);
        }

        String log() {
            return server.log();
        }

        /** Fast shutdown; how long it took. */
        Duration stop() throws IOException {
            long begin = System.nanoTime();
            server.stop(PostgresProcess.Stop.FAST);
            return Duration.ofNanos(System.nanoTime() - begin);
        }

        void kill() throws IOException {
            server.kill();
        }
    }
}
