package io.spg99.cluster.cli;

import io.spg99.cluster.input.UserError;
import io.spg99.compute.log.ShownText;
import java.util.ServiceLoader;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;

/** {@code ./spg99}: exit code 0 when all went well, 1 when the user must change something, 2 for a wrong call. */
@Command(
        name = "spg99",
        description = "Serverless PostgreSQL on stock PostgreSQL 17.",
        mixinStandardHelpOptions = true,
        versionProvider = Version.class,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            DevCommand.class,
            NodeCommand.class,
            JoinCommand.class,
            ConfigCommand.class,
            CommandLine.HelpCommand.class
        },
        footer = {"", "Run 'spg99 COMMAND --help' for a command's options."})
public final class Main {

    private Main() {}

    public static void main(String[] arguments) {
        Thread.currentThread().setUncaughtExceptionHandler(Main::end);
        CommandLine commandLine = new CommandLine(new Main());
        for (Subcommand subcommand : ServiceLoader.load(Subcommand.class)) {
            commandLine.addSubcommand(subcommand);
        }
        commandLine.setExecutionExceptionHandler((failure, command, parsed) -> {
            if (failure instanceof UserError) {
                command.getErr().println("spg99: " + printable(failure.getMessage()));
            } else {
                report(failure.getMessage(), failure);
            }
            return 1;
        });
        commandLine.setUsageHelpAutoWidth(true);
        commandLine.setCaseInsensitiveEnumValuesAllowed(true);
        System.exit(commandLine.execute(arguments));
    }

    /** After an Error, such as of a damaged jar, the threads of a platform that is half started would keep the process alive for ever. */
    private static void end(Thread main, Throwable error) {
        try {
            report(error.toString(), error);
        } finally {
            System.exit(1);
        }
    }

    private static void report(@Nullable String what, Throwable failure) {
        System.err.println("spg99: failed: " + printable(what) + logHint());
        LoggerFactory.getLogger(Main.class).error("command failed", failure);
    }

    /** Messages repeat parts of files and of other machines' answers, which must not command the terminal. */
    private static String printable(@Nullable String message) {
        return ShownText.harmless(String.valueOf(message));
    }

    private static String logHint() {
        String directory = System.getProperty("spg99.log.dir");
        return directory == null ? "" : "; more in " + directory + "/spg99.log";
    }
}
