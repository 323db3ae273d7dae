package io.spg99.tests.cluster;

import io.spg99.harness.MachineCluster;
import java.io.IOException;

/** What may happen to a machine, and how it returns from that. */
enum MachineFault {
    /** Nobody is told. */
    CUT {
        @Override
        void strike(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().cut(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().heal(machine);
        }
    },
    KILLED {
        @Override
        void strike(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().kill(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) {
            cluster.node(machine).startAgain();
        }
    },
    FROZEN {
        @Override
        void strike(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().freeze(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().thaw(machine);
        }
    };

    abstract void strike(MachineCluster cluster, int machine) throws IOException;

    abstract void end(MachineCluster cluster, int machine) throws IOException;
}
