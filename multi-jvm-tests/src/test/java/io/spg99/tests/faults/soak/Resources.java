package io.spg99.tests.faults.soak;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import io.spg99.postgres.Programs;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Measures from outside what a running node or {@code dev} uses. */
final class Resources {

    private static final Pattern CLASS = Pattern.compile("(?m)^ *\\d+: +(\\d+) +(\\d+) +(\\S+)");
    private static final Pattern IDLE_WORKER =
            Pattern.compile("ThreadPoolExecutor\\.getTask|ForkJoinPool\\.runWorker|SingleThreadEventExecutor");

    /** In a heap dump, this type and then the elements follow the length of an array. */
    private static final byte BYTE_ARRAY = 8;

    /** The heap after a full collection. */
    record Heap(long bytes, Map<String, Long> instances) {}

    /**
     * The sizes of the files and directories in the data directory, by their relative paths.
     *
     * @param records what the platform keeps for an hour or longer after a purge, up to limits of its own: the log, the
     *     markers of deleted timelines, and the system database with its events, metrics, usage and audit log
     * @param others  all other files
     */
    record Disk(Map<String, Long> records, Map<String, Long> others) {}

    private final long pid;
    private final Path data;

    Resources(long pid, Path data) {
        this.pid = pid;
        this.data = data;
    }

    private String jcmd(String... command) throws IOException {
        List<String> line = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "jcmd").toString(),
                "-J-XX:TieredStopAtLevel=1",
                Long.toString(pid)));
        line.addAll(List.of(command));
        return Programs.run(line, Map.of(), "", WaitLimits.HANG);
    }

    Heap heap() throws IOException {
        Map<String, Long> instances = new TreeMap<>();
        long bytes = 0;
        for (var row : CLASS.matcher(jcmd("GC.class_histogram")).results().toList()) {
            // The serial collector fills gaps that it has not compacted with these.
            if (!row.group(3).contains("jdk.internal.vm.Filler")) {
                instances.merge(row.group(3), Long.parseLong(row.group(1)), Long::sum);
                bytes += Long.parseLong(row.group(2));
            }
        }
        if (instances.isEmpty()) {
            throw new IOException("jcmd printed no histogram");
        }
        return new Heap(bytes, instances);
    }

    /** Returns those of {@code texts} that are live strings in the heap. */
    List<String> inHeap(List<String> texts) throws IOException {
        Path file = data.resolveSibling("heap.hprof");
        jcmd("GC.heap_dump", "-overwrite", file.toString());
        ByteBuffer dump = ByteBuffer.wrap(Files.readAllBytes(file));
        Set<String> wanted = Set.copyOf(texts);
        int longest = texts.stream().mapToInt(String::length).max().orElse(0);
        Set<String> found = new HashSet<>();
        for (int at = Integer.BYTES; at + longest < dump.limit(); at++) {
            int length = dump.get(at) == BYTE_ARRAY ? dump.getInt(at - Integer.BYTES) : 0;
            if (length > 0 && length <= longest) {
                String text = new String(dump.array(), at + 1, length, ISO_8859_1);
                if (wanted.contains(text)) {
                    found.add(text);
                }
            }
        }
        return List.copyOf(found);
    }

    long threads() throws IOException {
        return entries("task").size();
    }

    /** Leaves out the workers of pools, which grow to a fixed size and shrink again late or never. */
    long threadsOutsidePools() throws IOException {
        return Stream.of(jcmd("Thread.print").split("\n\n"))
                .filter(thread ->
                        thread.contains("\tat ") && !IDLE_WORKER.matcher(thread).find())
                .count();
    }

    long descriptors() throws IOException {
        return entries("fd").size();
    }

    /** Leaves out the program's own files and those of the system database, which are opened on demand. */
    long descriptorsForTenants() throws IOException {
        Pattern others = Pattern.compile("\\.jar$|/system/|" + systemTimeline());
        return entries("fd").stream()
                .filter(descriptor -> {
                    try {
                        return !others.matcher(
                                        Files.readSymbolicLink(descriptor).toString())
                                .find();
                    } catch (IOException closedMeanwhile) {
                        return false;
                    }
                })
                .count();
    }

    private String systemTimeline() throws IOException {
        try (Stream<Path> system = Files.list(data.resolve("objects/system"))) {
            return system.findFirst().orElseThrow().getFileName().toString();
        }
    }

    private List<Path> entries(String directory) throws IOException {
        try (Stream<Path> entries = Files.list(Path.of("/proc", Long.toString(pid), directory))) {
            return entries.toList();
        }
    }

    Disk disk() throws IOException {
        return disk(systemTimeline());
    }

    Disk disk(String systemTimeline) throws IOException {
        Pattern records = Pattern.compile("^logs/|^objects/(deleted|parents|attempts)/|/system(/|$)|" + systemTimeline);
        Disk disk = new Disk(new HashMap<>(), new HashMap<>());
        Files.walkFileTree(data, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                return visitFile(directory, attributes);
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                String name = data.relativize(file).toString();
                (records.matcher(name).find() ? disk.records() : disk.others()).put(name, attributes.size());
                return FileVisitResult.CONTINUE;
            }

            // The platform has deleted the file meanwhile.
            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) {
                return FileVisitResult.CONTINUE;
            }
        });
        return disk;
    }
}
