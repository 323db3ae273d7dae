package io.spg99.cluster.cli;

import io.spg99.cluster.machine.ClusterNode;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ./spg99 config check FILE}. */
@Command(
        name = "config",
        description = "Work with the settings file of a node.",
        footer = "spg99 config check node.conf",
        synopsisSubcommandLabel = "check FILE",
        mixinStandardHelpOptions = true)
final class ConfigCommand {

    @Spec
    private @Nullable CommandSpec spec;

    @Command(
            name = "check",
            description = "Check a node's settings file. Print what it would run, or the line that is invalid.",
            footer = "spg99 config check node.conf",
            mixinStandardHelpOptions = true)
    void check(
            @Parameters(paramLabel = "FILE", description = "The file, as for 'spg99 node --config FILE'.") Path file) {
        String node = ClusterNode.describe(file);
        if (spec != null) {
            spec.commandLine().getOut().println("%s is valid. It makes this machine %s".formatted(file, node));
        }
    }
}
