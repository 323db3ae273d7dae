package io.spg99.simulation;

import io.spg99.server.cli.Subcommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code ./spg99 verify}. */
@Command(
        name = "verify",
        footer = {"spg99 verify wal", "spg99 verify history"},
        description = "Check a protocol in a simulation, with many orders of events and failures.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "WHAT",
        subcommands = {VerifyWal.class, VerifyHistory.class})
public final class VerifyCommand implements Subcommand {

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new CommandLine.ParameterException(spec.commandLine(), "Verify what?");
    }
}
