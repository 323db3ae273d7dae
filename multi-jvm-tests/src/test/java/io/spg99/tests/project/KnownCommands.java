package io.spg99.tests.project;

import io.spg99.server.cli.ServerMain;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import picocli.CommandLine;

/** The commands and options of {@code spg99}, read from the two programs behind the launcher without running them. */
final class KnownCommands {

    private static final String TOP = "spg99";

    /** Options with a value that may stand before the command's name. */
    private static final Set<String> LEADING = Set.of("--profile", "-o", "--output");

    /** By the command's full name, such as "spg99 db" or "spg99 db list". */
    private final Map<String, Set<String>> options = new HashMap<>();

    /** Commands that pass everything after their first argument to another program. */
    private final Set<String> passingOn = new HashSet<>();

    /** The client's options that take a value, each after its command's full name. */
    private final Set<String> withValue = new HashSet<>();

    private KnownCommands() {}

    static KnownCommands load(Path root) throws IOException, ReflectiveOperationException {
        KnownCommands known = new KnownCommands();
        known.addPlatform(TOP, ServerMain.commandLine());
        known.addClient(root.resolve("client/target/classes"));
        return known;
    }

    private Set<String> optionsOf(String command) {
        return options.computeIfAbsent(command, name -> new HashSet<>(Set.of("--help", "-h")));
    }

    private void addPlatform(String name, CommandLine command) {
        optionsOf(name).addAll(command.getCommandSpec().optionsMap().keySet());
        command.getSubcommands().forEach((word, subcommand) -> addPlatform(name + " " + word, subcommand));
    }

    /** Uses reflection, because the client is not on this module's class path and has no public list of commands. */
    private void addClient(Path classes) throws IOException, ReflectiveOperationException {
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()}, KnownCommands.class.getClassLoader())) {
            Method commands = loader.loadClass("io.spg99.client.Main").getDeclaredMethod("commands");
            commands.setAccessible(true);
            for (Object command : (List<?>) commands.invoke(null)) {
                String name = TOP + " " + call(command, "name");
                // A group such as "db" is also a name that the manual may use.
                optionsOf(name.substring(0, name.lastIndexOf(' ')));
                for (Object option : ((Stream<?>) call(command, "allOptions")).toList()) {
                    for (Object form : (List<?>) call(option, "names")) {
                        optionsOf(name).add(String.valueOf(form));
                        if (!call(option, "value").equals("")) {
                            withValue.add(name + " " + form);
                        }
                    }
                }
                if ((Boolean) call(command, "passesOn")) {
                    passingOn.add(name);
                }
            }
        }
    }

    private static Object call(Object target, String name) throws ReflectiveOperationException {
        Method method = target.getClass().getDeclaredMethod(name);
        method.setAccessible(true);
        return method.invoke(target);
    }

    /** Returns the first of the words after {@code spg99} that should be a command or an option, and is not. */
    Optional<String> unknownWord(List<String> words) {
        String command = TOP;
        List<String> given = new ArrayList<>();
        for (int i = words.getFirst().equals("help") ? 1 : 0; i < words.size(); i++) {
            String word = words.get(i);
            if (command.equals(TOP) && LEADING.contains(word)) {
                i++;
            } else if (word.matches("--?[a-zA-Z].*")) {
                given.add(word.replaceFirst("=.*", ""));
                if (isGroup(command) && withValue.contains(command + " " + word)) {
                    i++;
                }
            } else if (passingOn.contains(command) || (word.equals("--") && command.equals(TOP + " each"))) {
                break;
            } else if (isGroup(command) && !isDatabaseOf(command, word)) {
                if (!Character.isLowerCase(word.charAt(0))) {
                    // A placeholder, such as COMMAND.
                    return Optional.empty();
                }
                command += " " + word;
                if (!options.containsKey(command)) {
                    return Optional.of(word);
                }
            }
        }
        given.removeAll(optionsOf(command));
        return given.stream().findFirst();
    }

    /** This is the only group that is also a command with an argument. */
    private static boolean isDatabaseOf(String command, String word) {
        return command.equals(TOP + " operations") && word.contains("/");
    }

    private boolean isGroup(String command) {
        return options.keySet().stream().anyMatch(name -> name.startsWith(command + " "));
    }
}
