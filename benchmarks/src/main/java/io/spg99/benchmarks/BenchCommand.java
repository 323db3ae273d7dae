package io.spg99.benchmarks;

import io.spg99.benchmarks.cluster.CatalogBench;
import io.spg99.benchmarks.cluster.ConsoleBench;
import io.spg99.benchmarks.cluster.CrashBench;
import io.spg99.benchmarks.cluster.EachBench;
import io.spg99.benchmarks.cluster.FailoverBench;
import io.spg99.benchmarks.cluster.ReadersBench;
import io.spg99.benchmarks.cluster.RemoteBench;
import io.spg99.benchmarks.history.BackupBench;
import io.spg99.benchmarks.history.BranchBench;
import io.spg99.benchmarks.history.ImportBench;
import io.spg99.benchmarks.history.RedoBench;
import io.spg99.benchmarks.history.ReplayBench;
import io.spg99.benchmarks.history.StorageBench;
import io.spg99.benchmarks.history.TemplateBench;
import io.spg99.benchmarks.history.UpgradeBench;
import io.spg99.benchmarks.sql.BenchGateway;
import io.spg99.benchmarks.sql.BuildsBench;
import io.spg99.benchmarks.sql.ClientsBench;
import io.spg99.benchmarks.sql.CommitBench;
import io.spg99.benchmarks.sql.GatewayBench;
import io.spg99.benchmarks.sql.HandoffBench;
import io.spg99.benchmarks.sql.LoginsBench;
import io.spg99.benchmarks.sql.ReadBench;
import io.spg99.benchmarks.sql.RolesBench;
import io.spg99.benchmarks.sql.ThreadsBench;
import io.spg99.benchmarks.sql.WritesBench;
import io.spg99.benchmarks.wake.AgeBench;
import io.spg99.benchmarks.wake.BigBench;
import io.spg99.benchmarks.wake.ColdStartBench;
import io.spg99.benchmarks.wake.CycleBench;
import io.spg99.benchmarks.wake.IdleBench;
import io.spg99.benchmarks.wake.JobsBench;
import io.spg99.benchmarks.wake.LargeBench;
import io.spg99.benchmarks.wake.ScaleBench;
import io.spg99.benchmarks.wake.StormBench;
import io.spg99.server.cli.Subcommand;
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
            CycleBench.class,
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
            BenchGateway.class,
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
