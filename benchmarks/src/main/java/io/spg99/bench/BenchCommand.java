package io.spg99.bench;

import io.spg99.cluster.cli.Subcommand;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Spec;

/** {@code ./spg99 bench}. */
@Command(
        name = "bench",
        footer = "spg99 bench cold-start",
        description = "Measures SPG99 beside the alternative, interleaved in one run, and prints the ratio.",
        mixinStandardHelpOptions = true,
        synopsisSubcommandLabel = "BENCHMARK",
        subcommands = {
            AgeBench.class,
            BackupBench.class,
            BigBench.class,
            BranchBench.class,
            CatalogBench.class,
            ClientsBench.class,
            ColdStartBench.class,
            CommitBench.class,
            ConsoleBench.class,
            CrashBench.class,
            EachBench.class,
            FailoverBench.class,
            IdleBench.class,
            ImportBench.class,
            JobsBench.class,
            LargeBench.class,
            LoginsBench.class,
            ReadBench.class,
            ReadersBench.class,
            RedoBench.class,
            RemoteBench.class,
            ReplayBench.class,
            RolesBench.class,
            ScaleBench.class,
            StorageBench.class,
            StormBench.class,
            SummaryBench.class,
            TemplateBench.class,
            ThreadsBench.class,
            UpgradeBench.class,
            WritesBench.class,
            BuildsBench.class,
            GatewayBench.class,
            GatewayProcess.class,
            HandoffBench.class
        })
public final class BenchCommand implements Subcommand {

    @Spec
    private CommandSpec spec;

    @Override
    public void run() {
        throw new CommandLine.ParameterException(spec.commandLine(), "Which benchmark?");
    }
}
