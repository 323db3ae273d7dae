package io.spg99.client;

import io.spg99.client.api.Http;
import io.spg99.client.apply.ApplyCommand;
import io.spg99.client.apply.InventoryCommand;
import io.spg99.client.command.Command;
import io.spg99.client.command.CommandLine;
import io.spg99.client.command.access.GrantCommands;
import io.spg99.client.command.access.KeyCommands;
import io.spg99.client.command.access.PeopleCommands;
import io.spg99.client.command.access.ProfileCommands;
import io.spg99.client.command.cluster.GroupCommands;
import io.spg99.client.command.cluster.NodeCommands;
import io.spg99.client.command.cluster.RotateCommands;
import io.spg99.client.command.cluster.ServerCommands;
import io.spg99.client.command.cluster.TokenCommands;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.command.connect.LoginsCommand;
import io.spg99.client.command.connect.ProgramCommands;
import io.spg99.client.command.database.DatabaseCommands;
import io.spg99.client.command.database.DeletionCommands;
import io.spg99.client.command.database.RenameCommand;
import io.spg99.client.command.database.TenantCommands;
import io.spg99.client.command.history.BranchCommands;
import io.spg99.client.command.history.DiffCommand;
import io.spg99.client.command.history.HistoryCommand;
import io.spg99.client.command.history.IntegrityCommands;
import io.spg99.client.command.history.PointCommands;
import io.spg99.client.command.history.RequiredScriptCommand;
import io.spg99.client.command.history.RestoreCommands;
import io.spg99.client.command.history.TimelineCommands;
import io.spg99.client.command.history.UpgradeCommand;
import io.spg99.client.command.monitoring.AuditCommand;
import io.spg99.client.command.monitoring.ClientsCommand;
import io.spg99.client.command.monitoring.EventsCommand;
import io.spg99.client.command.monitoring.JobsCommand;
import io.spg99.client.command.monitoring.MonitoringCommands;
import io.spg99.client.command.operation.OperationCommands;
import io.spg99.client.command.transfer.TransferCommands;
import io.spg99.client.each.EachCommand;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Output;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.mcp.McpCommand;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.settings.CheckedOutput;
import io.spg99.settings.HttpsProxy;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The entry point of the commands that call a running platform. The commands that run a platform are in the server
 * program.
 */
public final class Main {

    private Main() {}

    public static void main(String[] arguments) {
        HttpsProxy.allowPasswords();
        ShellCaller caller = new ShellCaller(
                System.getenv(),
                Path.of(""),
                System.in,
                new CheckedOutput(new FileOutputStream(FileDescriptor.out), StandardCharsets.UTF_8),
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                Optional.ofNullable(System.console()));
        int exitCode = run(List.of(arguments), caller);
        Http.shutDown();
        // Halting is faster than exiting, and there is nothing to wait for or to clean up.
        Runtime.getRuntime().halt(exitCode);
    }

    static List<Command> commands() {
        return Stream.of(
                        ServerCommands.all().stream(),
                        NodeCommands.all().stream(),
                        GroupCommands.all().stream(),
                        TenantCommands.all().stream(),
                        DatabaseCommands.all().stream(),
                        Stream.of(
                                RenameCommand.command(),
                                GroupCommands.move(),
                                TransferCommands.importCommand(),
                                TransferCommands.cutoverCommand(),
                                TransferCommands.exportCommand(),
                                BranchCommands.branch(),
                                HistoryCommand.command(),
                                RestoreCommands.restore(),
                                RestoreCommands.reset(),
                                UpgradeCommand.command(),
                                DiffCommand.command(),
                                IntegrityCommands.verify(),
                                IntegrityCommands.repair(),
                                IntegrityCommands.damage(),
                                BranchCommands.rotate(),
                                RequiredScriptCommand.command(),
                                DeletionCommands.delete(),
                                DeletionCommands.undelete()),
                        Stream.of(Dsn.command(), LoginsCommand.command()),
                        ProgramCommands.all().stream(),
                        Stream.of(EventsCommand.command(), AuditCommand.command(), ClientsCommand.command()),
                        MonitoringCommands.all().stream(),
                        Stream.of(JobsCommand.command()),
                        KeyCommands.all().stream(),
                        GrantCommands.all().stream(),
                        Stream.of(PeopleCommands.list()),
                        TokenCommands.all().stream(),
                        RotateCommands.all().stream(),
                        PointCommands.all().stream(),
                        Stream.of(OperationCommands.list(), OperationCommands.cancel()),
                        TimelineCommands.all().stream(),
                        Stream.of(
                                EachCommand.command(),
                                ApplyCommand.command(),
                                InventoryCommand.command(),
                                McpCommand.command()),
                        ProfileCommands.all().stream(),
                        Stream.of(Completion.command(), Completion.candidates(Main::commands)))
                .flatMap(all -> all)
                .toList();
    }

    /** @return the exit code */
    static int run(List<String> words, ShellCaller caller) {
        int exitCode = execute(words, caller);
        Optional<String> lost = caller.out() instanceof CheckedOutput out ? out.failure() : Optional.empty();
        if (lost.isEmpty()) {
            return exitCode;
        }
        caller.say("spg99: " + lost.get());
        return exitCode == 0 || exitCode == Failure.DIFFERENT ? Failure.FAILED : exitCode;
    }

    private static int execute(List<String> words, ShellCaller caller) {
        try {
            new CommandLine(commands()).run(words, caller);
            return 0;
        } catch (Output.Closed e) {
            return 0;
        } catch (Failure e) {
            caller.out().flush();
            caller.say("spg99: " + e.getMessage());
            return e.exitCode();
        } catch (TransferFailure e) {
            caller.out().flush();
            caller.say("spg99: " + e.getMessage());
            return Failure.FAILED;
        } catch (IOException e) {
            caller.out().flush();
            caller.say("spg99: " + e);
            return Failure.FAILED;
        } finally {
            caller.out().flush();
        }
    }
}
