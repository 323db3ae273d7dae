package io.spg99.operations.doctor;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks that the ports are free before a start, and that a running node listens on them. */
record PortCheck(CheckedNode target, Reachability network) implements DoctorCheck {

    private static final Duration LIMIT = Duration.ofSeconds(3);

    @Override
    public String name() {
        return "ports";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        boolean running = target.runningProcess().isPresent();
        if (running && target.node().isEmpty()) {
            return List.of(ok("the platform runs, so it has its ports"));
        }
        Optional<InetAddress> address = network.resolve(target.bind());
        if (address.isEmpty() || !isFree(address.get(), 0)) {
            return List.of(problem("no port can be opened on " + target.bind(), "correct the node's address first"));
        }
        List<CheckResult> findings = new ArrayList<>();
        target.ports().forEach((setting, port) -> {
            if (port != 0) {
                findings.add(running ? listening(address.get(), port, setting) : free(address.get(), port, setting));
            }
        });
        if (target.node().isPresent() && target.has("compute")) {
            findings.add(ok("PostgreSQL servers use ports %s (spg99.compute.ports)".formatted(target.computePorts())));
        }
        return findings;
    }

    private CheckResult listening(InetAddress address, int port, String setting) {
        InetAddress host = address.isAnyLocalAddress() ? InetAddress.getLoopbackAddress() : address;
        return network.connect(host, port, LIMIT) == Reachability.Answer.ACCEPTED
                ? ok("port %d accepts connections (%s)".formatted(port, setting))
                : warning(
                        "the node runs, but does not listen on port %d (%s)".formatted(port, setting),
                        "see what it waits for at /ready of its status port; restart it if the file has changed");
    }

    private CheckResult free(InetAddress address, int port, String setting) {
        if (isFree(address, port)) {
            return ok("port %d is free (%s)".formatted(port, setting));
        }
        String cause = "port %d is in use or not allowed".formatted(port);
        String fix = "stop the program that uses it, or change " + setting;
        return setting.equals(CheckedNode.PAGESERVER_PORT)
                ? warning(cause + ", so the Pageserver would take another, which a firewall may block", fix)
                : problem(cause, fix);
    }

    private static boolean isFree(InetAddress address, int port) {
        try (ServerSocket socket = new ServerSocket(port, 1, address)) {
            return socket.isBound();
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }
}
