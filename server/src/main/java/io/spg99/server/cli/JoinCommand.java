package io.spg99.server.cli;

import io.spg99.base.input.TextFile;
import io.spg99.server.machine.MachineJoin;
import io.spg99.server.machine.NodeFile;
import io.spg99.server.machine.PodJoining;
import java.io.Console;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code ./spg99 join}. The token is never an argument, because all users of the machine can see arguments. */
@Command(
        name = "join",
        description = {
            "Join this machine to a cluster. Run it once, before 'spg99 node'.",
            "It prompts for a token from 'spg99 token create', or reads it from standard input."
        },
        footer = "spg99 join --config node.conf --token-file token.txt",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class JoinCommand implements Callable<Integer> {

    @Option(
            names = "--config",
            paramLabel = "FILE",
            required = true,
            description = "The node's settings file, as for 'spg99 node'.")
    private Path config = Path.of("");

    @Option(names = "--token-file", paramLabel = "FILE", description = "Read the token from a file.")
    private @Nullable Path tokenFile;

    @Option(
            names = "--pod",
            paramLabel = "DIR",
            description = "For the Helm chart: join with the pod's token in DIR, unless the node has joined.")
    private @Nullable Path pod;

    @Spec
    private @Nullable CommandSpec spec;

    @Override
    public Integer call() throws IOException, InterruptedException {
        if (pod != null) {
            new PodJoining(NodeFile.read(config), pod, this::say).run();
        } else {
            MachineJoin.run(config, token(), this::say);
        }
        return 0;
    }

    private String token() throws IOException {
        if (tokenFile != null) {
            return word(TextFile.read("--token-file", tokenFile));
        }
        // With the launcher's JVM options, there is no console unless input and output are a terminal.
        Optional<Console> terminal = Optional.ofNullable(System.console());
        if (terminal.isPresent()) {
            char[] typed = terminal.get().readPassword("Token: ");
            return typed == null ? "" : word(new String(typed));
        }
        return word(TextFile.read("standard input", System.in));
    }

    /** A token that was copied from JSON still has its quotes. */
    private static String word(String text) {
        return text.strip().replaceFirst("^([\"'])(.*)\\1$", "$2");
    }

    private void say(String line) {
        if (spec != null) {
            spec.commandLine().getOut().println(line);
            spec.commandLine().getOut().flush();
        }
    }
}
