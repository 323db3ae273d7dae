package io.spg99.harness;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** SPG99's command line in a JVM of its own, on this JVM's class path and with this JVM's options. */
public final class JavaProcess {

    private JavaProcess() {}

    /** @param options the new JVM's options, in addition to the inherited ones; the last one counts */
    public static Process start(List<String> options, List<String> arguments) throws IOException {
        return start(List.of(), Map.of(), options, arguments);
    }

    /**
     * @param wrapper the command that executes the JVM
     * @param environment the variables to add to this JVM's
     */
    public static Process start(
            List<String> wrapper, Map<String, String> environment, List<String> options, List<String> arguments)
            throws IOException {
        ProcessBuilder builder = new ProcessBuilder(command(wrapper, ClassArchive.jars(), options, arguments));
        builder.environment().putAll(environment);
        return builder.redirectErrorStream(true).start();
    }

    /** @param classPath replaces this JVM's class path */
    public static Process start(List<String> wrapper, String classPath, List<String> options, List<String> arguments)
            throws IOException {
        return new ProcessBuilder(command(wrapper, classPath, options, arguments))
                .redirectErrorStream(true)
                .start();
    }

    private static List<String> command(
            List<String> wrapper, String classPath, List<String> options, List<String> arguments) throws IOException {
        List<String> command = new ArrayList<>(wrapper);
        command.add(java());
        command.addAll(sharedOptions(ClassArchive.options(classPath)));
        command.addAll(options);
        command.add(MainClass.in(classPath));
        command.addAll(arguments);
        return command;
    }

    /**
     * The options with which a JVM that somebody else starts runs SPG99 as this class does.
     *
     * @param otherBuild a class path, or empty for this JVM's
     */
    public static List<String> options(Optional<String> otherBuild) throws IOException {
        return sharedOptions(ClassArchive.optionsOfBuild(otherBuild.orElseGet(ClassArchive::jars)));
    }

    /** The same for another build that starts only once, which is faster than making a class archive for it. */
    public static List<String> optionsForOneStart(String classPath) throws IOException {
        return sharedOptions(ClassArchive.options(classPath));
    }

    private static List<String> sharedOptions(List<String> classes) {
        List<String> options = new ArrayList<>(ownOptions());
        options.addAll(classes);
        String prepared = System.getProperty("spg99.prepared");
        if (prepared != null) {
            options.add("-Dspg99.prepared=" + prepared);
        }
        return options;
    }

    /** Returns the options of this JVM that its child JVMs inherit. */
    static List<String> ownOptions() {
        return ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
                .filter(option ->
                        Stream.of("-X", "--", "-Dio.netty.", "-Djdk.tls.").anyMatch(option::startsWith))
                .toList();
    }

    static String java() {
        return Path.of(System.getProperty("java.home"), "bin", "java").toString();
    }
}
