package io.spg99.compute.server;

import io.spg99.base.thread.IoSupplier;
import io.spg99.postgres.ProcessTree;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.LongBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The resources that a server's processes use, from Linux's {@code /proc}.
 *
 * @param cpu the CPU time since the server's start, including that of processes that have ended
 * @param memory their current private memory in bytes; shared memory such as {@code shared_buffers} is not counted
 */
public record ServerUsage(Duration cpu, long memory) {

    /** The kernel reports times to user space in these ticks, whatever its own tick rate is. */
    private static final int TICKS_PER_SECOND = 100;

    /** Fields of {@code /proc/<pid>/stat}, counted from what follows the process's name. */
    private static final int UTIME = 11;

    private static final int CSTIME = 14;

    /** Fields of {@code /proc/<pid>/statm}, in pages. */
    private static final int RESIDENT = 1;

    private static final int SHARED = 2;

    /** 4 kB, or 16 or 64 kB on some arm64. */
    private static final long PAGE = pageSize(Path.of("/proc/self/auxv"));

    private static final long USUAL_PAGE = 4096;

    /** The key of the page size in the auxiliary vector, which consists of pairs of words. */
    private static final long AT_PAGESZ = 6;

    static long pageSize(Path auxiliary) {
        try {
            LongBuffer words = ByteBuffer.wrap(Files.readAllBytes(auxiliary))
                    .order(ByteOrder.nativeOrder())
                    .asLongBuffer();
            while (words.remaining() >= 2) {
                long key = words.get();
                long value = words.get();
                if (key == AT_PAGESZ) {
                    return value;
                }
            }
        } catch (IOException e) {
            return USUAL_PAGE; // without /proc, the other files are missing too
        }
        return USUAL_PAGE;
    }

    /**
     * Returns the usage of a postmaster, its children, and the children that have ended. It is empty if the process is
     * gone, or if there is no {@code /proc}.
     *
     * @param before the previous result, which is returned again if no CPU time was used since
     */
    public static Optional<ServerUsage> ofTree(long pid, Optional<ServerUsage> before) {
        Path proc = Path.of("/proc", Long.toString(pid));
        try {
            long ticks = ticks(proc, CSTIME);
            List<Path> children = ProcessTree.children(pid).stream()
                    .map(child -> Path.of("/proc", child.toString()))
                    .toList();
            for (Path child : children) {
                ticks += orGone(() -> ticks(child, UTIME + 1));
            }
            Duration cpu = Duration.ofMillis(ticks * 1000 / TICKS_PER_SECOND);
            if (before.filter(usage -> usage.cpu().equals(cpu)).isPresent()) {
                return before;
            }
            long pages = ownPages(proc);
            for (Path child : children) {
                pages += orGone(() -> ownPages(child));
            }
            return Optional.of(new ServerUsage(cpu, pages * PAGE));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns true if the process or one of its children is running or waits for a CPU. */
    public static boolean wantsCpu(long pid, List<Long> ignored) throws IOException {
        return Stream.concat(Stream.of(pid), ProcessTree.children(pid).stream())
                .filter(process -> !ignored.contains(process))
                .anyMatch(ServerUsage::isRunnable);
    }

    private static boolean isRunnable(long pid) {
        try {
            return stat(Path.of("/proc", Long.toString(pid)))[0].equals("R");
        } catch (IOException ended) {
            return false;
        }
    }

    private static String[] stat(Path proc) throws IOException {
        String stat = Files.readString(proc.resolve("stat"));
        // The name is in parentheses and may hold anything.
        return stat.substring(stat.lastIndexOf(')') + 2).split(" ", -1);
    }

    private static long orGone(IoSupplier<Long> figure) {
        try {
            return figure.get();
        } catch (IOException e) {
            return 0; // the process has ended, so its parent has its CPU time in the next sample
        }
    }

    private static long ownPages(Path proc) throws IOException {
        String[] fields = Files.readString(proc.resolve("statm")).split(" ", -1);
        return Long.parseLong(fields[RESIDENT]) - Long.parseLong(fields[SHARED]);
    }

    /**
     * @param last the last field to add; the process's user and system time come first, then those of ended children
     */
    private static long ticks(Path proc, int last) throws IOException {
        String[] fields = stat(proc);
        long ticks = 0;
        for (int field = UTIME; field <= last; field++) {
            ticks += Long.parseLong(fields[field]);
        }
        return ticks;
    }
}
