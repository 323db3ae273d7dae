package io.spg99.server.machine;

import io.spg99.base.input.UserError;
import io.spg99.compute.capacity.MachineMemory;
import io.spg99.operations.doctor.JavaHeap;
import io.spg99.server.settings.NodeRole;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Set;

/**
 * Chooses the heap and the garbage collector of a node. The launcher runs it before the node's JVM, because a shell
 * script cannot read the roles from a settings file.
 */
public record JvmChoice(long heapMebibytes, boolean usesG1) {

    /** Every node gets this heap if its machine can hold it. */
    private static final long USUAL_HEAP = 1024;

    /** The memory beyond this heap is of more use to PostgreSQL's servers and to the kernel's cache of files. */
    private static final long LARGEST_HEAP = 8192;

    /** @param memory the bytes of the machine, or the limit of the node's cgroup */
    static JvmChoice of(Set<NodeRole> roles, long memory, int cpus) {
        long mebibytes = memory >> 20;
        boolean compute = roles.contains(NodeRole.COMPUTE);
        boolean gateway = roles.contains(NodeRole.GATEWAY);
        // The limits of a Gateway's sessions and of a Pageserver's caches grow with the heap.
        boolean usesMore = !compute && (gateway || roles.contains(NodeRole.PAGESERVER));
        long wanted = Math.clamp(mebibytes / (usesMore ? 4 : 16), USUAL_HEAP, LARGEST_HEAP);
        long heap = Math.min(wanted, JavaHeap.mostOn(memory, compute) >> 20);
        // The serial collector needs the least CPU and memory, but its full collection stops the node for a time that
        // grows with the live objects. G1 does that work beside the node, for which it needs a second CPU.
        boolean manyObjects = heap > USUAL_HEAP || (gateway && heap == USUAL_HEAP);
        return new JvmChoice(heap, manyObjects && cpus > 1);
    }

    /** Prints the JVM's options for the node whose file is the argument, or nothing if that is no such file. */
    public static void main(String[] arguments) throws IOException {
        Set<NodeRole> roles;
        try {
            roles = NodeFile.read(Path.of(arguments[0])).roles();
        } catch (UserError e) {
            // The command itself reports a mistake in the file.
            return;
        }
        JvmChoice choice =
                of(roles, MachineMemory.ofThisProcess(), Runtime.getRuntime().availableProcessors());
        System.out.println("-Xmx" + choice.heapMebibytes() + "m");
        System.out.println(choice.usesG1() ? "-XX:+UseG1GC" : "-XX:+UseSerialGC");
    }
}
