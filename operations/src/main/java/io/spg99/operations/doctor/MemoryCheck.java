package io.spg99.operations.doctor;

import io.spg99.compute.capacity.MachineMemory;
import java.io.IOException;
import java.util.List;

/** Checks that the machine can hold the node's heap. The launcher gives the doctor the same heap as the node. */
record MemoryCheck(CheckedNode target) implements DoctorCheck {

    @Override
    public String name() {
        return "memory";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        return List.of(judge(JavaHeap.ofThisProcess(), MachineMemory.ofThisProcess()));
    }

    CheckResult judge(JavaHeap heap, long memory) {
        String message = "a node that is started from this shell has %d MiB of memory, %s"
                .formatted(memory >> 20, heap.describe());
        long most = JavaHeap.mostOn(memory, target.has("compute"));
        return heap.bytes() <= most
                ? ok(message)
                : warning(
                        message + ", which leaves too little memory beside the heap",
                        "add memory, or put at most -Xmx%dm into SPG99_JAVA_OPTS".formatted(most >> 20));
    }
}
