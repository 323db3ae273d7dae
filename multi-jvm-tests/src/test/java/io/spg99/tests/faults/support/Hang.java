package io.spg99.tests.faults.support;

import io.spg99.catalog.sql.Queries;
import io.spg99.compute.image.BaseImages;
import io.spg99.harness.PostgresProcesses;
import io.spg99.harness.WriterAgent;
import io.spg99.harness.process.ProcessSignal;
import io.spg99.storage.agent.AgentStatements;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.awaitility.Awaitility;

/** A set of a writer's processes that SIGSTOP stops, and what the platform must then do. */
public record Hang(Set<Part> parts) {

    public enum Part {
        POSTMASTER,
        ONE_CLIENT_BACKEND,
        OTHER_CLIENT_BACKENDS,
        SENDER_TO_SK1,
        SENDER_TO_SK2,
        SENDER_TO_SK3,
        WAL_WRITER,
        CHECKPOINTER,
        /** The background writer, the launchers, and the agent's own sessions. */
        OTHERS,
        /** A further backend, which holds the lock that each commit needs, as on a disk that does not answer. */
        BACKEND_IN_WAL_WRITE
    }

    private static final List<Part> SENDERS = List.of(Part.SENDER_TO_SK1, Part.SENDER_TO_SK2, Part.SENDER_TO_SK3);

    public static final Hang ALL = new Hang(EnumSet.complementOf(EnumSet.of(Part.BACKEND_IN_WAL_WRITE)));

    private static final String PARTS = """
            SELECT pid, CASE
                WHEN backend_type = 'walsender' AND application_name ~ '^sk[123]$' THEN 'SENDER_TO_' || upper(application_name)
                WHEN backend_type = 'client backend' AND usename <> current_user THEN 'OTHER_CLIENT_BACKENDS'
                WHEN backend_type = 'walwriter' THEN 'WAL_WRITER'
                WHEN backend_type = 'checkpointer' THEN 'CHECKPOINTER'
                ELSE 'OTHERS' END
            FROM pg_stat_activity WHERE pid <> pg_backend_pid()""";

    public static Hang of(Part... parts) {
        return new Hang(EnumSet.copyOf(List.of(parts)));
    }

    public static Hang ofSenders(int count, Random random) {
        List<Part> senders = new ArrayList<>(SENDERS);
        Collections.shuffle(senders, random);
        return new Hang(EnumSet.copyOf(senders.subList(0, count)));
    }

    /** Returns one to four parts. */
    public static Hang any(Random random) {
        List<Part> parts = new ArrayList<>(List.of(Part.values()));
        Collections.shuffle(parts, random);
        return new Hang(EnumSet.copyOf(parts.subList(0, random.nextInt(1, 5))));
    }

    /** Returns each part alone, and the sets that matter most. */
    public static List<Hang> eachKind(Random random) {
        List<Hang> kinds = new ArrayList<>(List.of(
                ALL,
                ofSenders(1, random),
                ofSenders(2, random),
                ofSenders(3, random),
                of(Part.ONE_CLIENT_BACKEND, Part.OTHER_CLIENT_BACKENDS)));
        EnumSet.complementOf(EnumSet.copyOf(SENDERS)).forEach(part -> kinds.add(of(part)));
        return kinds;
    }

    /** Any other set can also block commits, if one of its processes happens to hold a lock. */
    public boolean blocksCommits() {
        return stoppedSenders() >= 2 || parts.contains(Part.BACKEND_IN_WAL_WRITE);
    }

    /** Such a client waits until its own time limit, and so do those who want its rows. */
    public boolean blocksAClient() {
        return parts.contains(Part.ONE_CLIENT_BACKEND) || parts.contains(Part.OTHER_CLIENT_BACKENDS);
    }

    /** Returns a word for each cause that must be shown while this writer stays, the most serious first. */
    public List<String> causes() {
        List<String> causes = new ArrayList<>();
        SENDERS.stream()
                .filter(parts::contains)
                .forEach(sender -> causes.add(FaultPlatform.SAFEKEEPERS.get(SENDERS.indexOf(sender))));
        if (parts.contains(Part.CHECKPOINTER)) {
            causes.add("checkpoint");
        }
        return causes;
    }

    private long stoppedSenders() {
        return SENDERS.stream().filter(parts::contains).count();
    }

    /** The processes that were stopped. Those that still exist continue when this is closed. */
    public static final class Stopped implements AutoCloseable {

        private final List<ProcessHandle> processes = new ArrayList<>();

        private void stop(long pid) throws IOException {
            ProcessHandle.of(pid).ifPresent(processes::add);
            ProcessSignal.STOP.send(pid);
        }

        public void awaitEnded() {
            Awaitility.await("the old writer's processes have ended")
                    .atMost(WaitLimits.HANG)
                    .until(() -> processes.stream().noneMatch(Stopped::runs));
        }

        /** A killed process stays in the table for as long as no parent collects it, but it has no directory. */
        private static boolean runs(ProcessHandle process) {
            return process.isAlive()
                    && PostgresProcesses.workingDirectory(process.pid()).isAbsolute();
        }

        @Override
        public void close() throws IOException {
            for (ProcessHandle process : processes) {
                if (process.isAlive()) {
                    ProcessSignal.CONT.send(process.pid());
                }
            }
        }
    }

    public Stopped strike(WriterAgent writer) throws IOException, SQLException {
        Stopped stopped = new Stopped();
        try (Connection session = writer.connect(BaseImages.AGENT_DATABASE)) {
            Awaitility.await("three Safekeepers follow")
                    .atMost(WaitLimits.HANG)
                    .pollDelay(Duration.ZERO)
                    .until(() -> Queries.one(
                                    session,
                                    "SELECT count(*) FROM pg_stat_replication WHERE sync_state = 'quorum'",
                                    Queries.NUMBER)
                            == SENDERS.size());
            Map<Part, List<Long>> processes = processes(writer, session);
            if (parts.contains(Part.CHECKPOINTER)) {
                stopCheckpointer(
                        Objects.requireNonNull(processes.remove(Part.CHECKPOINTER))
                                .getFirst(),
                        session,
                        stopped);
            }
            if (parts.contains(Part.BACKEND_IN_WAL_WRITE)) {
                stopInWalWrite(writer, session, stopped);
            }
            // Signals take long on a busy machine. With the postmaster first, the fault would begin as that of logins
            // alone.
            for (Part part : parts.stream()
                    .sorted(Comparator.comparing(part -> part == Part.POSTMASTER))
                    .toList()) {
                for (long pid : processes.getOrDefault(part, List.of())) {
                    stopped.stop(pid);
                }
            }
            return stopped;
        } catch (IOException | SQLException | RuntimeException e) {
            stopped.close();
            throw e;
        }
    }

    private static Map<Part, List<Long>> processes(WriterAgent writer, Connection session) throws SQLException {
        Map<Part, List<Long>> processes = new EnumMap<>(Part.class);
        processes.put(Part.POSTMASTER, List.of(PostgresProcesses.postmasterIn(writer.directory())));
        for (var row :
                AgentStatements.rows(session, PARTS, r -> Map.entry(Part.valueOf(r.getString(2)), r.getLong(1)))) {
            boolean isFirstClient =
                    row.getKey() == Part.OTHER_CLIENT_BACKENDS && !processes.containsKey(Part.ONE_CLIENT_BACKEND);
            processes
                    .computeIfAbsent(isFirstClient ? Part.ONE_CLIENT_BACKEND : row.getKey(), part -> new ArrayList<>())
                    .add(row.getValue());
        }
        return processes;
    }

    /** Nothing misses the checkpointer until a checkpoint is due, so this also writes the WAL of several. */
    private static void stopCheckpointer(long pid, Connection session, Stopped stopped)
            throws IOException, SQLException {
        stopped.stop(pid);
        AgentStatements.execute(
                session,
                "SELECT pg_logical_emit_message(false, 'hang', repeat('x', 1000000), true) FROM generate_series(1, 50)");
    }

    /** The backend does little else than write WAL, so one of a few signals arrives during a write. */
    private static void stopInWalWrite(WriterAgent writer, Connection observer, Stopped stopped)
            throws IOException, SQLException {
        Connection session = writer.connect(BaseImages.AGENT_DATABASE);
        long pid = Queries.one(session, "SELECT pg_backend_pid()", Queries.NUMBER);
        stopped.stop(pid);
        Thread.ofPlatform().daemon().name("writes-wal").start(() -> {
            try (session) {
                AgentStatements.execute(session, """
                        SELECT count(pg_logical_emit_message(false, 'hang', '', true))
                        FROM (SELECT generate_series(1, 10000000)) g""");
            } catch (SQLException e) {
                System.out.println("the backend that wrote WAL has ended: " + e.getSQLState());
            }
        });
        Awaitility.await("the backend is stopped in its write of WAL")
                .atMost(WaitLimits.HANG)
                .pollInterval(Duration.ofMillis(10))
                .until(() -> {
                    if (!Files.readString(Path.of("/proc/" + pid + "/status")).contains("State:\tT")) {
                        return false;
                    }
                    if (Queries.exists(
                            observer,
                            "SELECT 1 FROM pg_stat_activity WHERE pid = ? AND wait_event_type = 'IO' AND wait_event = 'WalWrite'",
                            pid)) {
                        return true;
                    }
                    ProcessSignal.CONT.send(pid);
                    ProcessSignal.STOP.send(pid);
                    return false;
                });
    }

    @Override
    public String toString() {
        return equals(ALL) ? "all processes" : parts.toString();
    }
}
