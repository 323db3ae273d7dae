package io.spg99.server.cli;

import io.spg99.operations.doctor.CheckResult;
import io.spg99.operations.doctor.Doctor;
import io.spg99.server.machine.ClusterNode;
import io.spg99.server.machine.MachineNetwork;
import io.spg99.server.site.DoctorTarget;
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
        List<CheckResult> findings =
                offline ? List.of() : Doctor.examineFile(DoctorTarget.ofNode(file), MachineNetwork.SYSTEM);
        CommandLine command = Objects.requireNonNull(spec).commandLine();
        findings.stream()
                .filter(finding -> finding.status() != CheckResult.Status.OK)
                .forEach(finding -> DoctorCommand.print(command.getErr(), finding));
        if (CheckResult.anyProblem(findings)) {
            return 1;
        }
        command.getOut().println("%s is valid. It makes this machine %s".formatted(file, node));
        return 0;
    }
}
