package io.spg99.operations.doctor;

import com.sun.management.HotSpotDiagnosticMXBean;
import java.lang.management.ManagementFactory;
import java.util.stream.Stream;

/** The limit of a JVM's heap, in bytes, and the name of its garbage collector. */
public record JavaHeap(long bytes, String collector) {

    /** The JVM rounds a limit up to a multiple of its own alignment. This value is such a multiple. */
    private static final long ALIGNMENT = 32L << 20;

    public static JavaHeap ofThisProcess() {
        HotSpotDiagnosticMXBean jvm = ManagementFactory.getPlatformMXBean(HotSpotDiagnosticMXBean.class);
        if (jvm == null) {
            return new JavaHeap(Runtime.getRuntime().maxMemory(), "default");
        }
        return new JavaHeap(
                Long.parseLong(jvm.getVMOption("MaxHeapSize").getValue()),
                Stream.of("Serial", "G1", "Parallel", "Z")
                        .filter(name ->
                                jvm.getVMOption("Use" + name + "GC").getValue().equals("true"))
                        .findFirst()
                        .orElse("default"));
    }

    /** Returns the largest heap that leaves enough memory for the rest of the JVM, and for any PostgreSQL servers. */
    public static long mostOn(long memory, boolean runsServers) {
        long most = runsServers ? memory / 2 : memory / 3 * 2;
        return most - most % ALIGNMENT;
    }

    public String describe() {
        return "a Java heap of up to %d MiB and the %s collector".formatted(bytes >> 20, collector);
    }
}
