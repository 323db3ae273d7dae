package io.spg99.operations.doctor;

import io.spg99.compute.server.Cgroups;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Checks that a compute node can enforce the CPU and memory of the databases' profiles. */
record CgroupCheck(CheckedNode target) implements DoctorCheck {

    @Override
    public String name() {
        return "cgroups";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        if (!target.has("compute")) {
            return List.of();
        }
        Optional<Long> running = target.runningProcess();
        String who = running.isPresent() ? "the running node" : "a node that is started from this shell";
        if (Cgroups.areAvailableTo(running.orElse(ProcessHandle.current().pid()))) {
            return List.of(ok(who + " can limit the CPU and memory of each database"));
        }
        List<String> off = Stream.of("spg99.compute.share-cpu", "spg99.compute.limit-memory")
                .filter(setting -> !target.settings().getBoolean(setting))
                .toList();
        return List.of(
                off.isEmpty()
                        ? ok(who + " has no writable cgroup v2, so it limits the CPU and memory of databases by itself")
                        : warning(
                                who + " has no writable cgroup v2, and has turned off " + String.join(" and ", off)
                                        + ", so one database can take the whole machine",
                                "remove that from the settings, run the node as the package's systemd service, or delegate a cgroup to it"));
    }
}
