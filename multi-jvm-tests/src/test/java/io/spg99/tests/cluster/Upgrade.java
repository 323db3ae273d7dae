package io.spg99.tests.cluster;

import java.io.IOException;
import java.util.Optional;

/**
 * "Upgrade a cluster" of docs/operations/upgrades.md. The machines have neither systemd nor packages of their own, so
 * this class does what {@code systemctl} and {@code apt} would do.
 */
final class Upgrade {

    private final ThreeMachines cluster;
    private final Optional<String> otherBuild;

    /** @param otherBuild the class path of the version to install, or empty for this build */
    Upgrade(ThreeMachines cluster, Optional<String> otherBuild) {
        this.cluster = cluster;
        this.otherBuild = otherBuild;
    }

    /** Types the commands, which the manual shows for db1, on one machine. */
    void upgrade(int machine) throws IOException, InterruptedException {
        for (TypedCommand command : TypedCommand.below("upgrades.md", "## Upgrade a cluster")) {
            switch (command.line()) {
                case "systemctl stop spg99" -> cluster.stop(machine);
                case "apt install ./spg99_*_all.deb" ->
                    cluster.terminal(machine).install(otherBuild);
                case "systemctl start spg99" -> cluster.start(machine);
                default -> cluster.type(machine, command.line().replace("db1.internal", cluster.address(machine)));
            }
        }
    }
}
