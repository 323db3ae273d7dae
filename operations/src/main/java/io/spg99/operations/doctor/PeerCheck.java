package io.spg99.operations.doctor;

import io.spg99.base.input.NodeAddresses;
import io.spg99.base.socket.PortRange;
import java.net.InetAddress;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Checks that a seed answers and that no firewall drops its ports, which are assumed to equal this node's. */
record PeerCheck(String seed, CheckedNode target, Reachability network) implements DoctorCheck {

    private static final Duration LIMIT = Duration.ofSeconds(3);

    @Override
    public String name() {
        return "peers";
    }

    @Override
    public List<CheckResult> run() {
        String host = NodeAddresses.host(seed).orElseThrow();
        Optional<InetAddress> address = network.resolve(host);
        if (address.isEmpty()) {
            return List.of(problem(
                    "the name of the seed %s does not resolve".formatted(seed),
                    "add it to DNS or /etc/hosts, or correct spg99.cluster.seeds"));
        }
        Reachability.Answer answer =
                network.connect(address.get(), NodeAddresses.port(seed).orElseThrow(), LIMIT);
        if (answer == Reachability.Answer.NONE) {
            return List.of(problem(
                    "the seed %s does not answer".formatted(seed),
                    "start that machine, or open the port in the firewall"));
        }
        List<CheckResult> findings = new ArrayList<>();
        findings.add(
                answer == Reachability.Answer.ACCEPTED
                        ? ok("the seed %s accepts connections".formatted(seed))
                        : warning(
                                "the seed %s refuses connections".formatted(seed),
                                "start its node; if it runs, check the firewall, and run 'spg99 doctor' there"));
        otherPorts().forEach((port, setting) -> {
            // A refusal shows that packets pass, so this also works before the peer runs.
            if (port != 0 && network.connect(address.get(), port, LIMIT) == Reachability.Answer.NONE) {
                findings.add(warning(
                        "port %d of %s does not answer".formatted(port, host),
                        "open %s in the firewall, unless that node lacks the role".formatted(setting)));
            }
        });
        return findings;
    }

    private Map<Integer, String> otherPorts() {
        Map<Integer, String> ports = new LinkedHashMap<>();
        for (String path : List.of("spg99.control.port", "spg99.safekeeper.port", CheckedNode.PAGESERVER_PORT)) {
            ports.put(target.settings().getInt(path), path);
        }
        PortRange range = target.computePorts();
        String setting = "spg99.compute.ports (%s)".formatted(range);
        ports.put(range.first(), setting);
        ports.put(range.last(), setting);
        return ports;
    }
}
