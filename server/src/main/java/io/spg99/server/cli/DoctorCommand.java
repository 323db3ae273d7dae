package io.spg99.server.cli;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.input.UserError;
import io.spg99.operations.doctor.CheckResult;
import io.spg99.operations.doctor.CheckedNode;
import io.spg99.operations.doctor.Doctor;
import io.spg99.server.machine.MachineNetwork;
import io.spg99.server.settings.SettingsFile;
import io.spg99.server.site.DoctorTarget;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code ./spg99 doctor}. */
@Command(
        name = "doctor",
        description =
                "Check names, peers, clocks, ports, the bucket, disks, memory, cgroups, PostgreSQL builds and certificates, and say"
                        + " what to change. It works before the first start and beside a running node. The exit code is 1 if it finds a"
                        + " problem.",
        footer = {"spg99 doctor --config node.conf", "spg99 doctor --data trial -o json"},
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class DoctorCommand implements Callable<Integer> {

    enum Format {
        TABLE,
        JSON
    }

    private static final List<String> OF_DEV = List.of("--data", "--http-port", "--gateway-port");

    @Option(
            names = "--config",
            paramLabel = "FILE",
            description = "The file of a node, or the settings file of 'spg99 dev'.")
    private @Nullable Path config;

    @Option(
            names = "--data",
            paramLabel = "DIR",
            description = "The data directory of 'spg99 dev' (default: ${DEFAULT-VALUE}).")
    private Path data = Path.of(".spg99");

    @Option(
            names = "--http-port",
            paramLabel = "N",
            description = "The HTTP port of 'spg99 dev' (default: ${DEFAULT-VALUE}).")
    private int httpPort = 8080;

    @Option(
            names = "--gateway-port",
            paramLabel = "N",
            description = "The Gateway's port of 'spg99 dev' (default: ${DEFAULT-VALUE}).")
    private int gatewayPort = 6432;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "table|json",
            defaultValue = "table",
            description = "The output format (default: ${DEFAULT-VALUE}).")
    private Format format;

    @Spec
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException {
        List<CheckResult> findings = examine();
        boolean failed = CheckResult.anyProblem(findings);
        PrintWriter out = spec.commandLine().getOut();
        if (format == Format.JSON) {
            out.println(
                    new ObjectMapper().writerWithDefaultPrettyPrinter().writeValueAsString(Map.of("items", findings)));
        } else {
            findings.forEach(finding -> print(out, finding));
            out.println(failed ? "Correct the problems above, and check again." : "No problem was found.");
        }
        out.flush();
        return failed ? 1 : 0;
    }

    static void print(PrintWriter out, CheckResult finding) {
        out.printf("%-8s %-13s %s%n", finding.status().word(), finding.check(), finding.message());
        if (!finding.fix().isEmpty()) {
            out.printf("%22s Fix: %s%n", "", finding.fix());
        }
    }

    private List<CheckResult> examine() {
        try {
            return Doctor.examine(target(), MachineNetwork.SYSTEM);
        } catch (UserError e) {
            return List.of(new CheckResult(
                    "settings",
                    CheckResult.Status.PROBLEM,
                    String.valueOf(e.getMessage()),
                    "correct this first, because the other checks need the settings"));
        }
    }

    private CheckedNode target() {
        if (config == null || !SettingsFile.isOfNode(config)) {
            return DoctorTarget.ofDev(data, Optional.ofNullable(config), httpPort, gatewayPort);
        }
        if (OF_DEV.stream().anyMatch(spec.commandLine().getParseResult()::hasMatchedOption)) {
            throw new ParameterException(
                    spec.commandLine(),
                    "a node's file sets its directory and ports, so omit " + String.join(", ", OF_DEV));
        }
        return DoctorTarget.ofNode(config);
    }
}
