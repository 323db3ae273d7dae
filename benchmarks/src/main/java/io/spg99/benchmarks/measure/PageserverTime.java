package io.spg99.benchmarks.measure;

import io.spg99.harness.DevProcess;
import io.spg99.harness.PostgresProcesses;
import io.spg99.postgres.wal.TimelineId;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The Pageserver's part of the CPU time of {@code spg99 dev}. A thread takes its time with it when it ends, so
 * {@link #read} must be called often. Two readings can only be compared if no writer has ended between them, because
 * all ended children of the platform count.
 */
public final class PageserverTime {

    /** Java's serial collector runs on this thread. Its time cannot be divided among those who allocate. */
    private static final String COLLECTOR = "VM Thread";

    /** The names of the threads that make snapshots begin with these. */
    private static final List<String> REPLAYING = List.of("redo", "seal", "parallel");

    /** These also work between snapshots. */
    private static final List<String> OTHERS = List.of("archive", "collect", "trash", COLLECTOR);

    private static final String SERVERS = "PostgreSQL";

    /** Linux keeps this much of a thread's name. */
    private static final int NAME_LENGTH = 15;

    /** @param nanos by the kind of thread or process, since some moment */
    public record Reading(Map<String, Long> nanos) {

        public long total() {
            return nanos.values().stream().mapToLong(Long::longValue).sum();
        }

        /** Returns the CPU time without the threads that also work between snapshots. */
        public long replaying() {
            return total()
                    - OTHERS.stream()
                            .mapToLong(kind -> nanos.getOrDefault(kind, 0L))
                            .sum();
        }

        public Reading since(Reading earlier) {
            Map<String, Long> used = new TreeMap<>(nanos);
            used.replaceAll((kind, value) -> value - earlier.nanos.getOrDefault(kind, 0L));
            return new Reading(used);
        }
    }

    private final long pid;
    private final Path postgres;
    private final String agent;
    private final Map<String, String> threadNames = new HashMap<>();
    private final Map<String, Long> threadNanos = new HashMap<>();
    private final Map<String, Long> used = new HashMap<>();

    public PageserverTime(DevProcess dev, TimelineId timeline) throws IOException {
        this.pid = dev.process().pid();
        this.postgres = dev.data().resolve("postgres").toRealPath();
        // A read-through agent has the name of its directory, and a writer's directory has that of its generation.
        this.agent = ("readthrough-" + timeline.value()).substring(0, NAME_LENGTH);
    }

    public Reading read() throws IOException {
        List<String> threads = ProcessFiles.threads(pid);
        for (String thread : threads) {
            readThread(thread);
        }
        threadNames.keySet().retainAll(threads);
        threadNanos.keySet().retainAll(threads);
        used.put(SERVERS, ProcessorTime.ofEndedChildren(pid) + ProcessorTime.of(this::servers));
        return new Reading(Map.copyOf(used));
    }

    private void readThread(String thread) throws IOException {
        String name = threadNames.get(thread);
        if (name == null) {
            name = ProcessFiles.read(pid, "task/" + thread + "/comm").orElse("").strip();
            threadNames.put(thread, name);
        }
        Optional<String> kind = kindOf(name);
        if (kind.isEmpty()) {
            return;
        }
        Optional<String> times = ProcessFiles.read(pid, "task/" + thread + "/schedstat");
        if (times.isPresent()) {
            long nanos = Long.parseLong(times.get().split(" ", 2)[0]);
            used.merge(kind.get(), nanos - threadNanos.getOrDefault(thread, 0L), Long::sum);
            threadNanos.put(thread, nanos);
        }
    }

    private Optional<String> kindOf(String name) {
        if (name.equals(agent)) {
            return Optional.of("read-through");
        }
        boolean counts = OTHERS.contains(name) || REPLAYING.stream().anyMatch(name::startsWith);
        return counts ? Optional.of(name.replaceFirst("-\\d+$", "")) : Optional.empty();
    }

    private List<Long> servers() {
        return PostgresProcesses.workingIn(postgres).stream()
                .filter(server -> {
                    Path directory = PostgresProcesses.workingDirectory(server);
                    return directory.startsWith(postgres.resolve("redo"))
                            || directory.startsWith(postgres.resolve("seal"));
                })
                .toList();
    }
}
