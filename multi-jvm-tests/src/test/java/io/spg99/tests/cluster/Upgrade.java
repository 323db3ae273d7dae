package io.spg99.tests.cluster;

import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.harness.process.Program;
import io.spg99.tests.ledger.Ledger;
import io.spg99.tests.support.DocumentedSettings;
import io.spg99.tests.support.InstalledTools;
import io.spg99.tests.support.StockBuilds;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * "Upgrade a cluster" of docs/operations/upgrades.md, whose commands for db1 can be typed on any machine. The machines
 * have neither systemd nor packages of their own, so this class does what {@code systemctl} and {@code apt} would do.
 */
final class Upgrade {

    /** The SQLSTATE with which a Gateway that stops disconnects its clients. */
    static final String GOING = "57P01";

    private final ThreeMachines cluster;
    private final Optional<String> otherBuild;
    private final List<TypedCommand> commands;

    /** @param otherBuild the class path of the version to install, or empty for this build */
    Upgrade(ThreeMachines cluster, Optional<String> otherBuild) throws IOException {
        assumeTrue(Program.find("curl").isPresent(), "curl is not installed");
        this.cluster = cluster;
        this.otherBuild = otherBuild;
        this.commands = TypedCommand.below("upgrades.md", "## Upgrade a cluster");
    }

    /**
     * Gives all machines the previous release and then this build, while clients use any Gateway that runs. The settings
     * that are made in between must stay.
     */
    static void backAndForth(ThreeMachines cluster) throws Exception {
        assumeTrue(StockBuilds.TESTED == 17, "earlier releases cannot join a cluster that has databases on 18");
        Upgrade back = new Upgrade(cluster, Optional.of(InstalledTools.previousRelease()));
        Upgrade forth = new Upgrade(cluster, Optional.empty());
        try (Ledger ledger = cluster.startLedger("previous", 1, 2, 3)) {
            back.changeEachMachine(ledger);
            DocumentedSettings.set(cluster.api(1));
            forth.changeEachMachine(ledger);
            DocumentedSettings.assertUnchangedAndRemove(
                    ThreeMachines.ALL.stream().map(cluster::api).toList());
            cluster.finish(ledger, "previous");
            assertTrue(Set.of(GOING).containsAll(ledger.failures().keySet()), ledger.failures()::toString);
        }
    }

    private void changeEachMachine(Ledger ledger) throws IOException, InterruptedException {
        for (int machine : ThreeMachines.ALL) {
            stop(machine);
            installAndStart(machine);
            ledger.awaitProgress(20);
        }
    }

    /** Types the first command. */
    void stop(int machine) throws IOException, InterruptedException {
        type(machine, commands.getFirst().line());
    }

    /** Types the other commands, the last of which waits until the node is ready. */
    void installAndStart(int machine) throws IOException, InterruptedException {
        for (TypedCommand command : commands.subList(1, commands.size())) {
            type(machine, command.line());
        }
    }

    private void type(int machine, String line) throws IOException, InterruptedException {
        switch (line) {
            case "systemctl stop spg99" -> cluster.stop(machine);
            case "apt install ./spg99_*_all.deb" -> cluster.terminal(machine).install(otherBuild);
            case "systemctl start spg99" -> cluster.start(machine);
            default -> cluster.type(machine, line.replace("db1.internal", cluster.address(machine)));
        }
    }
}
