package io.spg99.tests.cluster;

import java.io.IOException;

/** Packets that get lost around a writer, and tell nobody. The rules exist only in the machines' network namespaces. */
enum CutLink {
    PORT_FROM_BOTH_MACHINES,
    PORT_FROM_ONE_MACHINE,
    PAGESERVER,
    LARGE_PACKETS,
    /** The other machine receives nothing from the writer's, which still receives everything. */
    ONE_WAY;

    /** @param other the machine that a cut between two machines affects */
    void cut(ThreeMachines cluster, int writer, String port, int other) throws IOException, InterruptedException {
        String toPort = "-i eth0 -p tcp --dport " + port;
        String large = "-i eth0 -m length --length 1401:";
        String fromWriter = "-s " + cluster.address(writer);
        switch (this) {
            case PORT_FROM_BOTH_MACHINES -> drop(cluster, writer, toPort);
            case PORT_FROM_ONE_MACHINE -> drop(cluster, writer, toPort + " -s " + cluster.address(other));
            case PAGESERVER -> drop(cluster, writer, "-p tcp --sport 17357");
            case LARGE_PACKETS -> {
                for (int machine : ThreeMachines.ALL) {
                    drop(cluster, machine, machine == writer ? large : large + " " + fromWriter);
                }
            }
            case ONE_WAY -> drop(cluster, other, fromWriter);
        }
    }

    /** Whether the clients of this Gateway may have to wait until the link is back. */
    boolean mayStop(int gateway, int writer, int other) {
        return switch (this) {
            case PORT_FROM_BOTH_MACHINES, PAGESERVER -> false;
            case PORT_FROM_ONE_MACHINE -> gateway == other;
            case LARGE_PACKETS -> gateway == writer;
            case ONE_WAY -> gateway == writer || gateway == other;
        };
    }

    static void healAll(ThreeMachines cluster) throws IOException, InterruptedException {
        for (int machine : ThreeMachines.ALL) {
            cluster.type(machine, "iptables --flush INPUT");
        }
    }

    /** The receiver drops the packets, because a rule at the sender would give that an error. */
    private static void drop(ThreeMachines cluster, int machine, String rule) throws IOException, InterruptedException {
        cluster.type(machine, "iptables --append INPUT " + rule + " -j DROP");
    }
}
