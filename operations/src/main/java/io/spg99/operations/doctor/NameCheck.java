package io.spg99.operations.doctor;

import io.spg99.base.input.NodeAddresses;
import java.io.IOException;
import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Checks that the node's names resolve, and that it would listen where the other nodes look for it. */
record NameCheck(CheckedNode target, NodeAddresses file, Reachability network) implements DoctorCheck {

    @Override
    public String name() {
        return "names";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        List<CheckResult> findings = new ArrayList<>(List.of(addresses()));
        boolean isControl = target.has("control");
        if (!isControl && file.seeds().isEmpty()) {
            findings.add(problem(
                    "this node has no seeds, so it finds no cluster", "list the control nodes in spg99.cluster.seeds"));
        }
        if (isControl && !file.seeds().isEmpty() && file.otherSeeds().equals(file.seeds())) {
            findings.add(warning(
                    "this control node, %s:%d, is not among the seeds".formatted(file.advertise(), file.clusterPort()),
                    "list it in spg99.cluster.seeds, spelled as in spg99.address.advertise"));
        }
        return findings;
    }

    private CheckResult addresses() throws IOException {
        Optional<String> loopback = target.loopbackBinding(network);
        if (loopback.isPresent()) {
            return problem(loopback.get(), CheckedNode.LOOPBACK_FIX);
        }
        Optional<InetAddress> advertised = network.resolve(file.advertise());
        if (advertised.isEmpty()) {
            return unresolved(file.advertise(), "spg99.address.advertise");
        }
        Optional<InetAddress> bound = network.resolve(file.bind());
        return bound.isEmpty() ? unresolved(file.bind(), "spg99.address.bind") : compare(advertised.get(), bound.get());
    }

    private CheckResult unresolved(String host, String setting) {
        return problem(
                "the name %s does not resolve".formatted(host), "add it to DNS or /etc/hosts, or correct " + setting);
    }

    private CheckResult compare(InetAddress advertised, InetAddress bound) throws IOException {
        String listens = bound.getHostAddress();
        if (!bound.isAnyLocalAddress()
                && !bound.isLoopbackAddress()
                && NetworkInterface.getByInetAddress(bound) == null) {
            return problem(
                    "the node would listen on %s, which is not an address of this machine".formatted(listens),
                    "correct spg99.address.advertise; behind NAT, set spg99.address.bind to a local address");
        }
        if (advertised instanceof Inet6Address && file.bind().equals("0.0.0.0")) {
            return problem(
                    "%s resolves to an IPv6 address, and PostgreSQL would listen on IPv4 only"
                            .formatted(file.advertise()),
                    "set spg99.address.bind = \"::\"");
        }
        String summary = "the node advertises %s (%s) and listens on %s"
                .formatted(file.advertise(), advertised.getHostAddress(), listens);
        if (bound.isLoopbackAddress()) {
            return warning(
                    summary + ", which no other machine can reach",
                    "for a cluster of several machines, " + CheckedNode.LOOPBACK_FIX);
        }
        return advertised.isLoopbackAddress() && !bound.isAnyLocalAddress()
                ? warning(summary + ", so it cannot reach itself by its name", CheckedNode.LOOPBACK_FIX)
                : ok(summary);
    }
}
