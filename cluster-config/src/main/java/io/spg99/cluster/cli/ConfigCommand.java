package io.spg99.cluster.cli;

import io.spg99.cluster.doctor.Doctor;
import io.spg99.cluster.doctor.Finding;
import io.spg99.cluster.machine.ClusterNode;
import io.spg99.cluster.machine.Network;
import io.spg99.cluster.site.DoctorTarget;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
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
            description = "Check a node's settings file, resolve its addresses, and list its bucket."
                    + " Print what it would run, or what to correct.",
            footer = {"spg99 config check node.conf", "spg99 config check --offline node.conf"},
            mixinStandardHelpOptions = true)
    int check(
            @Option(names = "--offline", description = "Check only the file, for example that of another machine.")
                    boolean offline,
            @Parameters(paramLabel = "FILE", description = "The file, as for 'spg99 node --config FILE'.") Path file) {
        String node = ClusterNode.describe(file);
        List<Finding> findings = offline ? List.of() : Doctor.examineFile(DoctorTarget.ofNode(file), Network.SYSTEM);
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        findings.stream()
                .filter(finding -> finding.status() != Finding.Status.OK)
                .forEach(finding -> DoctorCommand.print(command.getErr(), finding));
        if (Finding.anyProblem(findings)) {
            return 1;
        }
        command.getOut().println("%s is valid. It makes this machine %s".formatted(file, node));
        return 0;
    }
}
