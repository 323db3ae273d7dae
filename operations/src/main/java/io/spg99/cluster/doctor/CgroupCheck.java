package io.spg99.cluster.doctor;

import io.spg99.compute.generation.Cgroups;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Checks that a compute node can enforce the CPU and memory of the databases' profiles. */
record CgroupCheck(Target target) implements Check {

    @Override
    public String name() {
        return "cgroups";
    }

    @Override
    public List<Finding> run() throws IOException {
        if (!target.has("compute")) {
            return List.of();
        }
        Optional<Long> running = target.runningProcess();
        String who = running.isPresent() ? "the running node" : "a node that is started from this shell";
        String missing = target.settings().getBoolean("spg99.compute.limit-memory")
                ? "no CPU limit (the memory limit needs no cgroup)"
                : "no CPU or memory limit";
        return List.of(
                Cgroups.areAvailableTo(running.orElse(ProcessHandle.current().pid()))
                        ? ok(who + " can limit the CPU and memory of each database")
                        : warning(
                                who + " has no writable cgroup v2, so databases have " + missing,
                                "run it as the package's systemd service, or delegate a cgroup to it"));
    }
}
