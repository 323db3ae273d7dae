package io.spg99.harness;

import io.spg99.harness.process.ProcessSignal;
import io.spg99.harness.process.Program;
import java.io.BufferedReader;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Network namespaces on one bridge, each with its own address like a machine. Neither end is told when a link is cut.
 */
public final class Machines implements AutoCloseable {

    private static final String NOBODY = "02:00:00:00:00:99";

    private final String prefix;
    private final int subnet;
    private final int count;

    private Machines(int count) {
        this.subnet = (int) (ProcessHandle.current().pid() % 250) + 1;
        this.prefix = "spgc" + subnet;
        this.count = count;
    }

    /** Returns true if this process may create network namespaces. */
    public static boolean allowed() {
        String name = "spg99probe" + ProcessHandle.current().pid();
        return Program.succeeds("ip", "netns", "add", name) && Program.succeeds("ip", "netns", "delete", name);
    }

    public static Machines open(int count) throws IOException {
        Machines machines = new Machines(count);
        try {
            machines.make();
            return machines;
        } catch (IOException e) {
            machines.close();
            throw e;
        }
    }

    /** Removes what {@link #open} has made in this process, if that still exists. */
    static void remove(int count) {
        new Machines(count).close();
    }

    private void make() throws IOException {
        ip("link", "add", prefix, "type", "bridge");
        ip("address", "add", "10.98." + subnet + ".254/24", "dev", prefix);
        ip("link", "set", prefix, "up");
        for (int machine = 1; machine <= count; machine++) {
            String name = name(machine);
            ip("netns", "add", name);
            ip("link", "add", name, "type", "veth", "peer", "name", "eth0", "netns", name);
            ip("link", "set", name, "master", prefix, "up");
            ip("-n", name, "address", "add", address(machine) + "/24", "dev", "eth0");
            ip("-n", name, "link", "set", "lo", "up");
            ip("-n", name, "link", "set", "eth0", "up");
        }
    }

    private String name(int machine) {
        return prefix + "-" + machine;
    }

    /** @param machine its number, from 1 */
    public String address(int machine) {
        return "10.98." + subnet + "." + machine;
    }

    /** Returns the command that executes a program on this machine. */
    public List<String> wrapper(int machine) {
        return List.of("ip", "netns", "exec", name(machine));
    }

    /** Cuts a machine off, so that no packet reaches or leaves it. */
    public void cut(int machine) throws IOException {
        ip("-n", name(machine), "link", "set", "eth0", "down");
    }

    public void heal(int machine) throws IOException {
        ip("-n", name(machine), "link", "set", "eth0", "up");
    }

    /** Drops all packets between two machines. Both still reach all others. */
    public void part(int one, int other) throws IOException {
        // The frames go to an address that nobody has. Unlike a missing route, that gives the sender no error.
        ip("-n", name(one), "neigh", "replace", address(other), "lladdr", NOBODY, "nud", "permanent", "dev", "eth0");
        ip("-n", name(other), "neigh", "replace", address(one), "lladdr", NOBODY, "nud", "permanent", "dev", "eth0");
    }

    public void unite(int one, int other) throws IOException {
        ip("-n", name(one), "neigh", "delete", address(other), "dev", "eth0");
        ip("-n", name(other), "neigh", "delete", address(one), "dev", "eth0");
    }

    /** Kills all processes of a machine at once, as a power loss does. */
    public void kill(int machine) throws IOException {
        signal(machine, ProcessSignal.KILL);
    }

    /** Suspends all processes of a machine. */
    public void freeze(int machine) throws IOException {
        signal(machine, ProcessSignal.STOP);
    }

    public void thaw(int machine) throws IOException {
        signal(machine, ProcessSignal.CONT);
    }

    private void signal(int machine, ProcessSignal signal) throws IOException {
        Process list = new ProcessBuilder("ip", "netns", "pids", name(machine)).start();
        try (BufferedReader lines = list.inputReader()) {
            for (String pid : lines.lines().toList()) {
                signal.send(Long.parseLong(pid));
            }
        }
    }

    @Override
    public void close() {
        for (int machine = 1; machine <= count; machine++) {
            Program.succeeds("ip", "link", "delete", name(machine));
            Program.succeeds("ip", "netns", "delete", name(machine));
        }
        Program.succeeds("ip", "link", "delete", prefix);
    }

    private static void ip(String... arguments) throws IOException {
        List<String> command = new ArrayList<>(List.of("ip"));
        command.addAll(List.of(arguments));
        if (!Program.succeeds(command.toArray(String[]::new))) {
            throw new IOException("failed: " + String.join(" ", command));
        }
    }
}
