package io.spg99.control.diff;

import io.spg99.base.thread.Blocking;
import io.spg99.base.thread.Threads;
import io.spg99.control.job.GatewayTunnel;
import io.spg99.control.job.JobFailure;
import io.spg99.control.job.JobPool;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.MissingBuildException;
import io.spg99.postgres.PostgresMajor;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The pg_dump of this node. The bundled PostgreSQL has none. */
public final class PgDump {

    private static final Pattern NEWER_SERVER = Pattern.compile("(?m)^pg_dump: detail: server version: (\\d+)");
    private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) (\\d{1,3})");
    private static final Duration VERSION_LIMIT = Duration.ofSeconds(20);
    private static final int MAX_DUMP_BYTES = 16 << 20;
    private static final int MAX_MESSAGE_BYTES = 4096;

    /** pg_dump reads the whole schema before it prints anything, so it gets a memory limit of 512 MiB. */
    private static final List<String> LIMITED = List.of("/bin/sh", "-c", "ulimit -d 524288; exec \"$@\"", "sh");

    private static final List<String> OPTIONS = List.of(
            "--schema-only",
            "--no-password",
            "--no-subscriptions",
            "--no-tablespaces",
            "--no-table-access-method",
            "--encoding=UTF8",
            "--lock-wait-timeout=2s");

    private final Path program;

    private PgDump(Path program) {
        this.program = program;
    }

    /**
     * Looks in the added builds, on the PATH and in the system's packages. It prefers a program that reads every
     * version, because one program must write both sides, and a moment can be on another version than its database.
     * Blocks.
     *
     * @param home the installation that replaces the bundled one, or the empty string
     */
    public static PgDump find(String home) throws IOException {
        return firstIn(Stream.of(
                        BuildDirectories.ofThisProcess().entries().stream().map(entry -> entry.path() + "/bin"),
                        Stream.of(home).filter(set -> !set.isEmpty()).flatMap(set -> Stream.of(set + "/bin", set)),
                        Stream.of(System.getenv().getOrDefault("PATH", "").split(":")),
                        PostgresMajor.ALL.stream()
                                .flatMap(major -> Stream.of(
                                        "/usr/lib/postgresql/" + major + "/bin", "/usr/pgsql-" + major + "/bin")))
                .flatMap(directories -> directories)
                .map(Path::of)
                .filter(Path::isAbsolute)
                .toList());
    }

    static PgDump firstIn(List<Path> directories) {
        return PostgresMajor.ALL.reversed().stream()
                .flatMap(major -> directories.stream()
                        .map(directory -> directory.resolve("pg_dump"))
                        .filter(program -> Files.isExecutable(program) && reads(program, major)))
                .findFirst()
                .map(PgDump::new)
                .orElseThrow(() -> missing(PostgresMajor.BUNDLED.toString()));
    }

    private static JobFailure missing(String major) {
        return new JobFailure(
                ("a schema diff needs pg_dump %s or newer on the server: run '%s' on each control node, or"
                                + " install PostgreSQL's client package there")
                        .formatted(major, MissingBuildException.command(major)));
    }

    private static boolean reads(Path program, PostgresMajor major) {
        try {
            Matcher version = VERSION.matcher(
                    Programs.run(List.of(program.toString(), "--version"), Map.of(), "", VERSION_LIMIT));
            return version.find() && Integer.parseInt(version.group(1)) >= major.number();
        } catch (IOException doesNotRun) {
            return false;
        }
    }

    /** Returns empty if a table is locked, or if the owner lacks the right to read one. */
    public Optional<SchemaDump> read(GatewayTunnel tunnel, String database) throws IOException, InterruptedException {
        Process process = start(tunnel, database);
        try {
            CompletionStage<byte[]> messages = inBackground(() -> {
                byte[] first = process.getErrorStream().readNBytes(MAX_MESSAGE_BYTES);
                process.getErrorStream().transferTo(OutputStream.nullOutputStream());
                return first;
            });
            byte[] dump =
                    JobPool.await(inBackground(() -> process.getInputStream().readNBytes(MAX_DUMP_BYTES + 1)));
            if (dump.length > MAX_DUMP_BYTES) {
                throw new JobFailure("the schema of \"%s\" has more than %d MiB: compare the output of 'spg99 pg_dump'"
                        .formatted(database, MAX_DUMP_BYTES >> 20));
            }
            if (process.waitFor() == 0) {
                return Optional.of(SchemaDump.parse(new String(dump, StandardCharsets.UTF_8), tunnel.user()));
            }
            String errors = new String(JobPool.await(messages), StandardCharsets.UTF_8);
            if (errors.contains("Query was: LOCK TABLE")) {
                return Optional.empty();
            }
            Matcher newer = NEWER_SERVER.matcher(errors);
            if (newer.find()) {
                throw missing(newer.group(1));
            }
            throw new JobFailure("pg_dump cannot read \"%s\": %s".formatted(database, reason(errors)));
        } finally {
            process.destroyForcibly();
        }
    }

    private Process start(GatewayTunnel tunnel, String database) throws IOException {
        List<String> command = new ArrayList<>(LIMITED);
        command.add(program.toString());
        command.addAll(OPTIONS);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().clear();
        builder.environment()
                .putAll(Map.of(
                        "PGHOST",
                        GatewayTunnel.HOST,
                        "PGPORT",
                        String.valueOf(tunnel.port()),
                        "PGUSER",
                        tunnel.user(),
                        "PGPASSWORD",
                        tunnel.password(),
                        "PGDATABASE",
                        database,
                        "PGSSLMODE",
                        "disable",
                        "PGGSSENCMODE",
                        "disable"));
        return builder.start();
    }

    /** An interrupt does not end a read from a pipe, but it ends the wait for another thread. */
    private static CompletionStage<byte[]> inBackground(Callable<byte[]> read) {
        return Blocking.run(task -> Threads.JVM.start("pg_dump-output", task), read);
    }

    private static String reason(String errors) {
        return errors.lines()
                .filter(line -> line.startsWith("pg_dump: error: ") || line.equals("out of memory"))
                .map(line -> line.replaceFirst("^pg_dump: error: (.*?(FATAL|ERROR): +)?", ""))
                .findFirst()
                .orElse("it has ended without a message");
    }
}
