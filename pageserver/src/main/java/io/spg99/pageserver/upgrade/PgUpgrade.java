package io.spg99.pageserver.upgrade;

import io.spg99.base.file.FileTree;
import io.spg99.base.socket.SocketSecret;
import io.spg99.pageserver.replay.PrivateServerConfig;
import io.spg99.pageserver.replay.RedoDirectories;
import io.spg99.pageserver.replay.Replayer;
import io.spg99.postgres.ChosenLibraries;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import io.spg99.postgres.confinement.AllowedPaths;
import io.spg99.postgres.confinement.SocketLogin;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.agent.OwnerRules;
import io.spg99.storage.history.SealRefusedException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One confined run of pg_upgrade, with its directories. All methods block. Closing leaves no process and no file. */
public final class PgUpgrade implements AutoCloseable {

    /** @param tools a build of the old version that has the programs which the bundled one lacks */
    public record Builds(PostgresBinaries from, PostgresBinaries tools, PostgresBinaries to) {}

    private static final Logger LOG = LoggerFactory.getLogger(PgUpgrade.class);

    /**
     * pg_ctl detaches the servers, so they would outlive a killed node. The kernel then kills only the outer shell,
     * pg_upgrade ends at its next output, and the inner shell stops the servers.
     */
    private static final String SCRIPT = """
            (
                cd "$PGDATAOLD" && "$PGBINNEW/pg_upgrade" --copy --no-sync --old-port=5432 --new-port=5432 --socketdir="$0"
                status=$?
                for data in "$PGDATAOLD" "$PGDATANEW"; do
                    [ ! -f "$data/postmaster.pid" ] || "$PGBINNEW/pg_ctl" stop -m immediate -D "$data" >/dev/null 2>&1
                done
                exit $status
            )
            exit $?""";

    /** pg_upgrade puts the socket's directory into a command line and a list without escaping it. */
    private static final Pattern PLAIN_PATH = Pattern.compile("[\\w/.-]+");

    private static final Pattern ERROR = Pattern.compile("ERROR:  (.{1,300})");
    private static final Pattern OBJECT =
            Pattern.compile("from TOC entry \\d+; \\d+ \\d+ (.{1,200}) \\S*$", Pattern.MULTILINE);
    private static final int LOG_TAIL_BYTES = 64 * 1024;

    private final Replayer replayer;
    private final Builds builds;
    private final Path oldData;
    private final Path newData;
    private final Path sockets;

    public PgUpgrade(Replayer replayer, Builds builds, TimelineId timeline) throws IOException {
        this.replayer = replayer;
        this.builds = builds;
        RedoDirectories directories = replayer.directories();
        this.oldData = directories.forUpgrade(timeline);
        this.newData = directories.forUpgrade(timeline);
        this.sockets = PLAIN_PATH.matcher(directories.root().toString()).matches()
                ? directories.makeSockets(timeline, PrivateServerConfig.SOCKET, replayer.user())
                : replayer.user().createShortPrivateDirectory();
    }

    public Path oldData() {
        return oldData;
    }

    public Path newData() {
        return newData;
    }

    /** Returns the database's own libraries, and those that keep a tenant's code within its rights. */
    public static List<String> libraries(PostgresBinaries build, List<String> chosen) throws IOException {
        List<String> libraries = new ArrayList<>(ChosenLibraries.entries(build, chosen));
        for (String name : List.of("spg99_owner", "spg99_upgrade")) {
            libraries.add(build.platformLibrary(name).toString());
        }
        return libraries;
    }

    /**
     * The caller has created both data directories.
     *
     * @param relations how many the database has
     * @param chosen the database's {@code preload_libraries}
     * @throws SealRefusedException if pg_upgrade fails. It reads only local files, so a repetition would fail too
     */
    public void run(int relations, List<String> chosen, Duration deadline) throws IOException {
        configure(oldData, builds.from(), relations, chosen);
        configure(newData, builds.to(), relations, chosen);
        List<String> command = replayer.settings()
                .confinement()
                .apply(
                        List.of("/bin/sh", "-c", SCRIPT, sockets.toString()),
                        List.of(builds.from(), builds.tools(), builds.to()),
                        AllowedPaths.NONE.writing(oldData, newData, sockets));
        Map<String, String> environment = environment();
        try {
            Programs.run(replayer.user(), command, environment, "", deadline);
        } catch (IOException e) {
            if (Thread.currentThread().isInterrupted()) {
                throw e;
            }
            throw new SealRefusedException("pg_upgrade " + explain(e, deadline));
        }
    }

    private void configure(Path pgdata, PostgresBinaries build, int relations, List<String> chosen) throws IOException {
        OsUser user = replayer.user();
        put(
                pgdata.resolve("postgresql.conf"),
                """
                shared_preload_libraries = '%s'
                shared_buffers = 32MB
                huge_pages = off
                dynamic_shared_memory_type = mmap
                max_connections = 10
                # pg_dump locks all tables in one transaction.
                max_locks_per_transaction = %d
                max_replication_slots = 24
                jit = off
                # pg_upgrade analyzes the two databases of initdb, of which we keep neither.
                default_statistics_target = 1
                fsync = off
                full_page_writes = off
                wal_init_zero = off
                # Statements have the verifiers of passwords, and details can have the tenant's data.
                log_min_error_statement = panic
                log_error_verbosity = terse
                lc_messages = 'C'
                """.formatted(PrivateServerConfig.preloaded(build, libraries(build, chosen)), 512 + relations / 8)
                        + build.major().settings());
        // The clients have the servers' system user, so only the socket's secret tells them from other servers.
        put(pgdata.resolve("pg_hba.conf"), "local all " + AgentSession.SUPERUSER + " trust\n");
        put(pgdata.resolve("pg_ident.conf"), "");
        user.ownTree(pgdata.resolve("pg_wal"));
    }

    private Map<String, String> environment() throws IOException {
        SocketLogin.writeSecret(sockets, replayer.user());
        Path passwords = sockets.resolve("pgpass");
        put(passwords, "*:*:*:*:" + SocketSecret.of(sockets.resolve(PrivateServerConfig.SOCKET)) + "\n");
        Path oldPrograms = FileTree.makeOpen(sockets.resolve("bin"));
        for (String name : List.of("postgres", "pg_ctl", "pg_controldata", "pg_resetwal")) {
            PostgresBinaries build = Files.exists(builds.from().program(name)) ? builds.from() : builds.tools();
            Files.createSymbolicLink(oldPrograms.resolve(name), build.program(name));
        }
        Map<String, String> all = new HashMap<>(PostgresProcess.environment());
        all.put("PGBINOLD", oldPrograms.toString());
        all.put("PGBINNEW", builds.to().program("").toString());
        all.put("PGDATAOLD", oldData.toString());
        all.put("PGDATANEW", newData.toString());
        all.put("PGUSER", AgentSession.SUPERUSER);
        all.put("PGPASSFILE", passwords.toString());
        all.put("PGOPTIONS", "-c event_triggers=off");
        all.put(OwnerRules.NO_AGENT, "1");
        return all;
    }

    /** Returns the rest of a sentence for users. */
    private String explain(IOException failure, Duration deadline) throws IOException {
        if (failure.getCause() instanceof TimeoutException) {
            return "has taken longer than its limit of " + deadline.toSeconds() + " s";
        }
        String logs = logTails();
        Matcher error = ERROR.matcher(logs);
        if (!error.find()) {
            LOG.error(
                    "pg_upgrade has failed: {} {}",
                    failure.getMessage(),
                    logs.lines()
                            .filter(line -> line.matches(".*(FATAL|PANIC|error): .*"))
                            .toList());
            return "has failed: the operator finds its output in the Pageserver's log";
        }
        Matcher object = OBJECT.matcher(logs);
        return "has failed" + (object.find() ? " at " + object.group(1) : "") + ": " + error.group(1);
    }

    private String logTails() throws IOException {
        StringBuilder tails = new StringBuilder();
        try (Stream<Path> logs = Files.find(
                newData, 4, (path, is) -> is.isRegularFile() && path.toString().endsWith(".log"))) {
            for (Path log : logs.sorted().toList()) {
                try (InputStream in = Files.newInputStream(log)) {
                    in.skipNBytes(Math.max(0, Files.size(log) - LOG_TAIL_BYTES));
                    tails.append(new String(in.readNBytes(LOG_TAIL_BYTES), StandardCharsets.UTF_8));
                }
            }
        }
        return tails.toString();
    }

    private void put(Path file, String content) throws IOException {
        replayer.user().writePrivate(file, content.getBytes(StandardCharsets.UTF_8));
    }

    @Override
    public void close() throws IOException {
        // Waiting for the killed processes must not end early because the seal was interrupted.
        boolean interrupted = Thread.interrupted();
        try {
            // Without this directory, a pg_upgrade that still runs can start no server.
            FileTree.delete(sockets);
            for (Path pgdata : List.of(oldData, newData)) {
                PostgresProcess.removeRemains(pgdata);
                replayer.images().deleteLater(pgdata);
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }
}
