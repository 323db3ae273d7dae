package io.spg99.benchmarks.cluster;

import io.spg99.harness.MachineCluster;
import io.spg99.harness.Machines;
import java.io.IOException;

/** How a machine of a benchmark is lost, and how it returns. */
enum MachineLoss {
    KILLED("its power fails") {
        @Override
        void strike(Machines machines, int machine) throws IOException {
            machines.kill(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) {
            cluster.node(machine).startAgain();
        }
    },
    CUT("its link is cut") {
        @Override
        void strike(Machines machines, int machine) throws IOException {
            machines.cut(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().heal(machine);
        }
    },
    FROZEN("it stands still") {
        @Override
        void strike(Machines machines, int machine) throws IOException {
            machines.freeze(machine);
        }

        @Override
        void end(MachineCluster cluster, int machine) throws IOException {
            cluster.machines().thaw(machine);
        }
    };

    final String words;

    MachineLoss(String words) {
        this.words = words;
    }

    abstract void strike(Machines machines, int machine) throws IOException;

    abstract void end(MachineCluster cluster, int machine) throws IOException;
}
