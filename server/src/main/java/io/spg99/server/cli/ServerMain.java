package io.spg99.server.cli;

import io.spg99.base.input.UserError;
import io.spg99.compute.log.ShownText;
import io.spg99.settings.CheckedOutput;
import io.spg99.settings.HttpsProxy;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.PrintWriter;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.ServiceLoader;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;

/** {@code ./spg99}: the server program. It exits with 0 on success, 1 on failure, and 2 for an invalid call. */
@Command(
        name = "spg99",
        description = "Serverless PostgreSQL on stock PostgreSQL 17 and 18.",
        mixinStandardHelpOptions = true,
        versionProvider = VersionProvider.class,
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            DevCommand.class,
            NodeCommand.class,
            JoinCommand.class,
            ConfigCommand.class,
            PostgresCommand.class,
            DoctorCommand.class,
            BackupCommand.class,
            RecoverCommand.class,
            BucketKeyCommand.class,
            ObjectCommand.class
        },
        footer = "spg99 dev")
public final class ServerMain {

    private static final List<String> HELP = List.of("help", "-h", "--help");

    private ServerMain() {}

    public static void main(String[] arguments) {
        Thread.currentThread().setUncaughtExceptionHandler(ServerMain::end);
        // A replaced pod has a new address. The JDK and Pekko would each keep the old one for 30 s, and both read this
        // property before their first lookup.
        System.getProperties().putIfAbsent("sun.net.inetaddr.ttl", "5");
        HttpsProxy.allowPasswords();
        CheckedOutput out = new CheckedOutput(new FileOutputStream(FileDescriptor.out), System.out.charset());
        System.setOut(out);
        System.exit(run(commandLine(), List.of(arguments), out));
    }

    /**
     * Runs a command, and returns its exit code. A failed write does not interrupt the command, because a node must not
     * end when the disk of its output is full.
     */
    public static int run(CommandLine commands, List<String> words, CheckedOutput out) {
        commands.setOut(new PrintWriter(out, true, out.charset()));
        int exitCode = words.size() > ServerCompletion.ASK.size()
                        && Collections.indexOfSubList(words, ServerCompletion.ASK) == 0
                ? complete(commands, words.subList(ServerCompletion.ASK.size(), words.size()))
                : commands.execute(withListForLs(commands, withHelpAtTheEnd(words)));
        commands.getOut().flush();
        Optional<String> lost = out.failure();
        lost.ifPresent(reason -> commands.getErr().println("spg99: " + reason));
        return lost.isPresent() && exitCode == 0 ? 1 : exitCode;
    }

    private static int complete(CommandLine commands, List<String> typed) {
        List<String> before = typed.subList(0, typed.size() - 1).stream()
                .dropWhile(HELP::contains)
                .toList();
        ServerCompletion.of(commands, List.of(withListForLs(commands, before)), typed.getLast())
                .forEach(commands.getOut()::println);
        return 0;
    }

    /** Makes {@code help dev} and {@code -h dev} ask for the page of that command. */
    private static List<String> withHelpAtTheEnd(List<String> words) {
        return words.isEmpty() || !HELP.contains(words.getFirst())
                ? words
                : Stream.concat(words.stream().filter(word -> !HELP.contains(word)), Stream.of("--help"))
                        .toList();
    }

    /**
     * Replaces {@code ls} with {@code list}. A picocli alias would also appear in the help and among the suggestions.
     */
    private static String[] withListForLs(CommandLine commands, List<String> words) {
        String[] all = words.toArray(String[]::new);
        if (all.length > 1 && all[1].equals("ls")) {
            CommandLine group = commands.getSubcommands().get(all[0]);
            if (group != null && group.getSubcommands().containsKey("list")) {
                all[1] = "list";
            }
        }
        return all;
    }

    /** Returns all commands of the server program, including those that other jars on the class path provide. */
    public static CommandLine commandLine() {
        CommandLine commandLine = new CommandLine(new ServerMain());
        for (Subcommand subcommand : ServiceLoader.load(Subcommand.class)) {
            commandLine.addSubcommand(subcommand);
        }
        formatExamples(commandLine);
        // With --help or --version, picocli would ignore an unknown word.
        commandLine.setExecutionStrategy(parsed -> {
            for (CommandLine command : parsed.asCommandLineList()) {
                if (!command.getUnmatchedArguments().isEmpty()) {
                    throw new CommandLine.UnmatchedArgumentException(command, command.getUnmatchedArguments());
                }
            }
            return new CommandLine.RunLast().execute(parsed);
        });
        commandLine.setParameterExceptionHandler(new InvalidCalls());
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
        return commandLine;
    }

    /** A command's footer lists its examples. Without one, the example is the command with its defaults. */
    private static void formatExamples(CommandLine command) {
        CommandSpec spec = command.getCommandSpec();
        String[] footer = spec.usageMessage().footer();
        Stream<String> examples = footer.length == 0 ? Stream.of(spec.qualifiedName()) : Stream.of(footer);
        spec.usageMessage()
                .footerHeading("%nExamples:%n")
                .footer(examples.map(example -> "  " + example).toArray(String[]::new));
        command.getSubcommands().values().forEach(ServerMain::formatExamples);
    }

    /** After an Error, such as from a damaged jar, the threads of a half-started platform would keep the JVM alive. */
    private static void end(Thread main, Throwable error) {
        try {
            report(error.toString(), error);
        } finally {
            System.exit(1);
        }
    }

    private static void report(@Nullable String what, Throwable failure) {
        System.err.println("spg99: failed: " + printable(what) + logHint());
        LoggerFactory.getLogger(ServerMain.class).error("command failed", failure);
    }

    /** Messages quote files and other machines' answers, so control characters are removed. */
    static String printable(@Nullable String message) {
        return ShownText.harmless(String.valueOf(message));
    }

    private static String logHint() {
        String directory = System.getProperty("spg99.log.dir");
        return directory == null ? "" : "; details are in " + directory + "/spg99.log";
    }
}
