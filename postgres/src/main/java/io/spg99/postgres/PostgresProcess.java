package io.spg99.postgres;

import java.io.BufferedInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One running PostgreSQL server over one data directory.
 *
 * <p>The server never outlives this JVM. The kernel sends the postmaster SIGQUIT (immediate shutdown) when the thread
 * that started it ends, so the permanent thread of {@link ParentDeath} starts all servers. The server runs in a
 * session of its own, so that Ctrl-C in a terminal reaches only the JVM.
 */
public final class PostgresProcess {

    private static final Logger LOG = LoggerFactory.getLogger(PostgresProcess.class);

    /** Log lines kept for error reports. */
    private static final int KEPT_LINES = 200;

    /** Longest part of a log line that is kept, in bytes: a statement in it may be of any length. */
    private static final int LINE_LIMIT = 4096;

    /** The time between SIGQUIT and SIGKILL. The postmaster itself kills its children after 5 s. */
    private static final Duration QUIT_DEADLINE = Duration.ofSeconds(2);

    /** How long after the postmaster's end we wait for the rest of its log. */
    private static final Duration DRAIN_DEADLINE = Duration.ofSeconds(1);

    private static final Duration HELPER_DEADLINE = Duration.ofSeconds(10);

    private static final String READY = "database system is ready to accept connections";
    private static final String READABLE = "database system is ready to accept read-only connections";
    private static final String HELD = "spg99_guard: held";
    private static final String PORT_TAKEN = "Address already in use";

    /** A process that a signal has killed exits with this status plus the signal's number. */
    private static final int SIGNALLED = 128;

    /**
     * What to start.
     *
     * @param dataDirectory belongs to {@code user}, mode 0700
     * @param environment variables in addition to those that every server gets
     * @param settings override postgresql.conf; every user of this machine can see them, so they must hold no secret
     * @param held the server allocates its shared memory and waits for {@link #proceed}; it must load the guard library
     * @param log gets each line of the server's log, on a thread of its own
     * @param rules the paths that the server may use, as {@code spg99_confine} takes them; empty if it is not confined
     */
    public record Launch(
            PostgresBinaries binaries,
            OsUser user,
            Path dataDirectory,
            Map<String, String> environment,
            Map<String, String> settings,
            boolean held,
            Consumer<String> log,
            List<String> rules) {
        public Launch {
            environment = Map.copyOf(environment);
            settings = Map.copyOf(settings);
            rules = List.copyOf(rules);
        }

        /** Creates a launch that is not confined. */
        public Launch(
                PostgresBinaries binaries,
                OsUser user,
                Path dataDirectory,
                Map<String, String> environment,
                Map<String, String> settings,
                boolean held,
                Consumer<String> log) {
            this(binaries, user, dataDirectory, environment, settings, held, log, List.of());
        }
    }

    /** How to stop. */
    public enum Stop {
        /** SIGINT: ends all sessions, writes a checkpoint, waits until the replicas have all WAL. */
        FAST("INT"),
        /** SIGQUIT: ends all processes at once. */
        IMMEDIATE("QUIT");

        private final String signal;

        Stop(String signal) {
            this.signal = signal;
        }
    }

    private final Launch launch;
    private final Process process;
    private volatile Consumer<String> log;
    private final Deque<String> lastLines = new ArrayDeque<>();
    private final CompletableFuture<Void> held = new CompletableFuture<>();
    private final CompletableFuture<Void> ready = new CompletableFuture<>();
    private final CompletableFuture<Void> readable = new CompletableFuture<>();
    private final CompletableFuture<Void> drained = new CompletableFuture<>();
    private final CompletableFuture<Integer> exit;

    private PostgresProcess(Launch launch, Process process) {
        this.launch = launch;
        this.process = process;
        this.log = launch.log();
        this.exit = process.onExit()
                .thenCompose(ended -> drained.copy()
                        .completeOnTimeout(null, DRAIN_DEADLINE.toMillis(), TimeUnit.MILLISECONDS)
                        .thenApply(nothing -> ended.exitValue()));
        this.exit.thenAccept(status -> {
            IOException ended = new IOException(
                    "PostgreSQL ended before it was ready: status=" + status + " cause=" + causeOfExit());
            held.completeExceptionally(ended);
            ready.completeExceptionally(ended);
            readable.completeExceptionally(ended);
        });
    }

    /**
     * Starts a server without waiting for it. {@link #ready} completes when it accepts connections. Blocks for some
     * milliseconds.
     *
     * @throws IOException if no process could be started
     */
    public static PostgresProcess start(Launch launch) throws IOException {
        Process process = ServerLauncher.run(launch, command(launch));
        PostgresProcess server = new PostgresProcess(launch, process);
        if (!launch.held()) {
            process.getOutputStream().close();
        }
        Thread.ofPlatform().name("postgres-log-" + process.pid()).daemon().start(server::readLog);
        return server;
    }

    private static List<String> command(Launch launch) {
        List<String> command = new ArrayList<>();
        command.add(launch.binaries().program("postgres").toString());
        command.add("-D");
        command.add(launch.dataDirectory().toString());
        if (launch.held()) {
            command.add("-c");
            command.add("spg99.hold_recovery=on");
        }
        launch.settings().forEach((name, value) -> {
            command.add("-c");
            command.add(name + "=" + value);
        });
        return command;
    }

    /**
     * Completes when a held server has read its configuration and allocated its shared memory. Its directory may be
     * renamed then. Fails if the server ends before that.
     */
    public CompletionStage<Void> held() {
        return held.minimalCompletionStage();
    }

    /**
     * Lets a held server listen and start its first processes. Files may still be written, and its control file
     * replaced, until it is told to {@link #recover}. Does not block.
     *
     * @param settings override those of its start; they include {@code data_directory} if that was renamed
     */
    public void proceed(Map<String, String> settings) throws IOException {
        tell(settings);
    }

    /**
     * Lets a held server that {@linkplain #proceed proceeds} recover on the files and the WAL that are there now. Does not block.
     *
     * @param settings override what it was started with, in recovery
     */
    public void recover(Map<String, String> settings) throws IOException {
        tell(settings);
        process.getOutputStream().close();
    }

    private void tell(Map<String, String> settings) throws IOException {
        StringBuilder lines = new StringBuilder();
        settings.forEach((name, value) -> {
            if (value.indexOf('\n') >= 0) {
                throw new IllegalArgumentException("a setting has a line feed: name=" + name);
            }
            lines.append(name).append('=').append(value).append('\n');
        });
        OutputStream input = process.getOutputStream();
        input.write(lines.append('\n').toString().getBytes(StandardCharsets.UTF_8));
        input.flush();
    }

    /** Passes the lines of the log on to {@code sink} from now on. */
    public void logTo(Consumer<String> sink) {
        log = sink;
    }

    /** An abandoned held server exits when its input is closed. Other servers have no input. */
    private void giveUp() {
        try {
            process.getOutputStream().close();
        } catch (IOException e) {
            LOG.debug("a server's input is closed already: pid={}", pid(), e);
        }
    }

    /** The environment of PostgreSQL and its tools, which inherits nothing from ours. */
    public static Map<String, String> environment() {
        return Map.of("LC_ALL", "C", "PGTZ", "UTC", "TZ", "UTC", "PATH", "/usr/bin:/bin");
    }

    public long pid() {
        return process.pid();
    }

    /** Completes when the server takes connections; fails if it ends before that. */
    public CompletionStage<Void> ready() {
        return ready.minimalCompletionStage();
    }

    /** Completes when a hot standby accepts read-only connections; fails if the server ends before that. */
    public CompletionStage<Void> readable() {
        return readable.minimalCompletionStage();
    }

    /** Completes with the postmaster's exit status (128 + signal if killed) once it has ended and its log is read. */
    public CompletionStage<Integer> exit() {
        return exit.minimalCompletionStage();
    }

    /** Whether {@link #exit} is complete. Poll this instead, because each stage stays in memory until the exit. */
    public boolean hasExited() {
        return exit.isDone();
    }

    public boolean isAlive() {
        return process.isAlive();
    }

    /** The last lines of the log, oldest first. */
    public List<String> lastLines() {
        synchronized (lastLines) {
            return List.copyOf(lastLines);
        }
    }

    /** Returns what the log says about a failure of the whole server. */
    public Optional<String> loggedFailure() {
        return FailureLines.failure(lastLines());
    }

    /**
     * Returns the {@link #loggedFailure}, or else the first FATAL, or else the last line. Use it only for a server
     * without clients.
     */
    public String lastError() {
        List<String> lines = lastLines();
        return FailureLines.failure(lines)
                .or(() ->
                        lines.stream().filter(line -> line.contains("FATAL:  ")).findFirst())
                .orElse(lines.isEmpty() ? "(none)" : lines.getLast());
    }

    /** Says which process has ended the server, and how. Call it only after the {@link #exit}. */
    public String causeOfExit() {
        int status = process.exitValue();
        // A program that fails before PostgreSQL runs does not write in PostgreSQL's log format.
        boolean hasServed = Stream.of(ready, readable).anyMatch(stage -> stage.state() == Future.State.SUCCESS);
        return loggedFailure()
                .or(() -> status > SIGNALLED
                        ? Optional.of("the postmaster was terminated by signal " + (status - SIGNALLED))
                        : FailureLines.shutdown(lastLines()))
                .orElseGet(() -> hasServed ? "the postmaster has exited, and has logged no error" : lastError());
    }

    /** Returns true if the server could not start because its port was taken meanwhile. Another port may work. */
    public boolean portWasTaken() {
        return lastLines().stream().anyMatch(line -> line.contains(PORT_TAKEN));
    }

    /**
     * Stops the server. If it still runs after {@code deadline}, it gets an immediate shutdown, and is killed 2 s
     * later.
     *
     * @return as {@link #exit}
     */
    public CompletionStage<Integer> stop(Stop how, Duration deadline) {
        giveUp();
        Executor now = command -> Thread.ofVirtual().start(command);
        now.execute(() -> signal(how.signal));
        after(how == Stop.FAST ? deadline : Duration.ZERO, now, () -> {
            if (how == Stop.FAST) {
                LOG.info(
                        "PostgreSQL did not stop in time, stopping it immediately: pid={} deadline={}",
                        pid(),
                        deadline);
                signal(Stop.IMMEDIATE.signal);
            }
            after(QUIT_DEADLINE, now, process::destroyForcibly);
        });
        return exit();
    }

    /** The server's exit cancels the timer, which would otherwise keep this object and its log in memory. */
    private void after(Duration delay, Executor executor, Runnable action) {
        CompletableFuture<Boolean> due =
                new CompletableFuture<Boolean>().completeOnTimeout(true, delay.toMillis(), TimeUnit.MILLISECONDS);
        exit().thenRun(() -> due.complete(false));
        due.thenAcceptAsync(
                isDue -> {
                    if (isDue && process.isAlive()) {
                        action.run();
                    }
                },
                executor);
    }

    /** Kills the postmaster; its children end by themselves, or by {@link #removeRemains}. */
    public void kill() {
        process.destroyForcibly();
    }

    private void signal(String signal) {
        if (process.isAlive()) {
            Signals.send(signal, pid());
        }
    }

    /**
     * Makes the server read its configuration and certificates again. The signal would end a server that has not
     * installed its handlers yet, so it is sent once the server is held or accepts connections. Blocks briefly.
     */
    public void reload() {
        CompletableFuture.anyOf(held, readable, ready).thenRun(() -> signal("HUP"));
    }

    /**
     * Starts autovacuum in a server that was held, which has none until then. Other servers ignore it. Blocks briefly.
     */
    public void startAutovacuum() {
        signal("USR2");
    }

    /**
     * Ends the pause in which a server in standby mode waits for WAL. The signal is that of a promotion, but without the
     * file of {@link #promote} it only wakes the process. Does not block for long.
     *
     * @param startup the ID of the startup process; nothing happens unless that is a child of this server
     */
    public void wakeRecovery(long startup) {
        if (ProcessHandle.of(startup).flatMap(ProcessHandle::parent).equals(Optional.of(process.toHandle()))) {
            try {
                Signals.send("USR2", startup);
            } catch (UncheckedIOException e) {
                LOG.debug("the pause must end by itself: pid={}", pid(), e);
            }
        }
    }

    /**
     * Tells a server in standby mode to replay the WAL in pg_wal, and then to begin a TLI of its own. Call it only when
     * the startup process runs, because the postmaster removes an earlier request. Blocks only to create a file.
     *
     * @throws IOException if the request could not be written
     */
    public void promote() throws IOException {
        // PostgreSQL owns the directory, so it can remove the file whoever created it. It may do so before our signal,
        // because its own processes also signal the postmaster.
        Files.createFile(launch.dataDirectory().resolve("promote"));
        signal("USR1");
    }

    /**
     * Removes the processes and the shared memory segment that a crashed server has left. Files are kept. Blocks for up
     * to 5 s.
     *
     * @param dataDirectory must be exclusive: every {@code postgres} process with this working directory is killed
     */
    public static void removeRemains(Path dataDirectory) throws IOException {
        removeRemains(List.of(dataDirectory));
    }

    /** Does the same for several servers. It kills all their processes before it waits for the first. */
    public static void removeRemains(List<Path> dataDirectories) throws IOException {
        // The search goes through all of the machine's processes: thousands, where many databases are awake.
        List<Path> unclean =
                dataDirectories.stream().filter(each -> !hasEndedInOrder(each)).toList();
        if (unclean.isEmpty()) {
            return;
        }
        List<ProcessHandle> killed = new ArrayList<>();
        for (ProcessHandle handle : running(unclean)) {
            LOG.info(
                    "killing a PostgreSQL process from an earlier run: pid={} data={}",
                    handle.pid(),
                    unclean.size() == 1 ? unclean.getFirst() : "several");
            handle.destroyForcibly();
            killed.add(handle);
        }
        for (ProcessHandle handle : killed) {
            try {
                handle.onExit().get(5, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IOException("interrupted while waiting for processes from an earlier run to exit", e);
            } catch (ExecutionException | java.util.concurrent.TimeoutException e) {
                throw new IOException("a PostgreSQL process from an earlier run does not exit: pid=" + handle.pid(), e);
            }
        }
        for (Path dataDirectory : unclean) {
            removeSharedMemory(dataDirectory);
        }
    }

    /**
     * Returns true if a postmaster has run there, has completed its shutdown, and has removed its lock file. It removes
     * that file only after its last child has ended.
     */
    private static boolean hasEndedInOrder(Path dataDirectory) {
        try {
            if (Files.size(dataDirectory.resolve("postmaster.opts")) == 0
                    || Files.exists(dataDirectory.resolve("postmaster.pid"))) {
                return false;
            }
            PgControl control = PgControl.read(dataDirectory);
            return control.isShutDown() || control.isShutDownInRecovery();
        } catch (IOException e) {
            return false; // The server's state is unknown.
        }
    }

    /** Returns the postmasters of these data directories, their children, and the orphans of those that are gone. */
    private static Set<ProcessHandle> running(List<Path> dataDirectories) throws IOException {
        Set<Path> directories = new LinkedHashSet<>();
        for (Path each : dataDirectories) {
            directories.add(Files.exists(each) ? each.toRealPath() : each.toAbsolutePath());
        }
        Set<ProcessHandle> found = new LinkedHashSet<>();
        try (Stream<ProcessHandle> all = ProcessHandle.allProcesses()) {
            all.filter(handle -> serves(handle.pid(), directories)).forEach(handle -> {
                // Each search for descendants scans the process table, so processes that were already found are
                // skipped.
                if (found.add(handle)) {
                    try (Stream<ProcessHandle> children = handle.descendants()) {
                        children.forEach(found::add);
                    }
                }
            });
        }
        return found;
    }

    /**
     * Matches by working directory, or by the command line, which all users can read. The working directory takes
     * precedence, because the directory of a held server is renamed.
     */
    private static boolean serves(long pid, Set<Path> directories) {
        Path proc = Path.of("/proc", Long.toString(pid));
        try {
            List<String> command =
                    List.of(Files.readString(proc.resolve("cmdline")).split("\0", -1));
            if (command.getFirst().isEmpty()) {
                return false; // a kernel thread, or a zombie
            }
            boolean postmaster = command.getFirst().endsWith("/postgres");
            if (!postmaster && !command.getFirst().startsWith("postgres:")) {
                return false;
            }
            try {
                return directories.contains(Files.readSymbolicLink(proc.resolve("cwd")));
            } catch (AccessDeniedException e) {
                int option = command.indexOf("-D");
                return postmaster
                        && option > 0
                        && option + 1 < command.size()
                        && directories.stream().map(Path::toString).anyMatch(command.get(option + 1)::equals);
            }
        } catch (IOException | SecurityException e) {
            return false; // gone meanwhile, or another user's
        }
    }

    /**
     * Removes the shared memory segment whose key and ID are in line 7 of postmaster.pid. A clean shutdown removes that
     * file.
     */
    private static void removeSharedMemory(Path dataDirectory) throws IOException {
        Path pidFile = dataDirectory.resolve("postmaster.pid");
        if (!Files.exists(pidFile)) {
            return;
        }
        List<String> lines = Files.readAllLines(pidFile, StandardCharsets.UTF_8);
        Optional<Path> ipcrm = Programs.find("ipcrm");
        if (lines.size() < 7 || ipcrm.isEmpty()) {
            return;
        }
        String[] words = lines.get(6).strip().split("\\s+", -1);
        if (words.length == 2 && words[1].matches("[0-9]+")) {
            try {
                Programs.run(List.of(ipcrm.get().toString(), "-m", words[1]), environment(), "", HELPER_DEADLINE);
            } catch (IOException e) {
                LOG.debug("shared memory segment is gone already: id={}", words[1], e);
            }
        }
    }

    private void readLog() {
        try (InputStream in = new BufferedInputStream(process.getErrorStream())) {
            ByteArrayOutputStream line = new ByteArrayOutputStream();
            for (int b = in.read(); b >= 0; b = in.read()) {
                if (b == '\n') {
                    onLine(line.toString(StandardCharsets.UTF_8));
                    line.reset();
                } else if (line.size() < LINE_LIMIT) {
                    line.write(b);
                }
            }
        } catch (IOException e) {
            LOG.debug("log of PostgreSQL ended: pid={}", pid(), e);
        } finally {
            drained.complete(null);
        }
    }

    private void onLine(String line) {
        synchronized (lastLines) {
            if (lastLines.size() == KEPT_LINES) {
                lastLines.removeFirst();
            }
            lastLines.addLast(line);
        }
        if (FailureLines.saysThatALibraryIsMissing(line)) {
            // Without the library, the server would read zeros or the base image's data where its files lack blocks.
            LOG.error("killing PostgreSQL because a required library was not loaded: pid={} {}", pid(), line);
            kill();
        }
        if (!ready.isDone() && line.endsWith(READY)) {
            ready.complete(null);
        } else if (!readable.isDone() && line.endsWith(READABLE)) {
            readable.complete(null);
        } else if (!held.isDone() && line.endsWith(HELD)) {
            held.complete(null);
        }
        try {
            log.accept(line);
        } catch (RuntimeException e) {
            LOG.warn("log sink failed: pid={}", pid(), e);
        }
    }

    /** The programs that this server runs. */
    public PostgresBinaries binaries() {
        return launch.binaries();
    }
}
