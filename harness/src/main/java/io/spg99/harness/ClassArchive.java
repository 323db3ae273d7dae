package io.spg99.harness;

import io.spg99.base.file.FileTree;
import io.spg99.base.file.Prepared;
import io.spg99.harness.process.ChildProcess;
import io.spg99.harness.process.ProcessOutput;
import java.io.File;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An archive of the classes that a platform loads, with which a JVM starts in half the time. The first caller makes it
 * for its class path, among the {@linkplain Prepared prepared} files. With {@code -Dspg99.train=false} an existing
 * archive is used, but none is made.
 */
final class ClassArchive {

    private static final int WAKES = 3;
    private static final Duration LIMIT = Duration.ofMinutes(5);

    /** The archives that this JVM could not make. Later callers get the same error without another attempt. */
    private static final Map<Path, String> FAILURES = new HashMap<>();

    private ClassArchive() {}

    /**
     * Returns this JVM's class path without its directories, which a class archive cannot have. They hold the tests'
     * own classes.
     */
    static String jars() {
        return entries(System.getProperty("java.class.path"))
                .filter(entry -> !Files.isDirectory(Path.of(entry)))
                .collect(Collectors.joining(File.pathSeparator));
    }

    static Stream<String> entries(String classPath) {
        return Arrays.stream(classPath.split(File.pathSeparator, -1));
    }

    /** The options that give a JVM this class path, with an archive if the class path is this JVM's. */
    static List<String> options(String classPath) throws IOException {
        return classPath.equals(jars()) ? optionsOfBuild(classPath) : List.of("-cp", classPath);
    }

    /** Like {@link #options}, but with an archive for any class path. */
    static List<String> optionsOfBuild(String classPath) throws IOException {
        Optional<Path> archive = of(classPath);
        if (archive.isEmpty()) {
            return List.of("-cp", classPath);
        }
        return List.of(
                "-XX:AOTCache=" + archive.get(),
                "-Xlog:aot=off",
                "-Xlog:cds=off",
                "-XX:+UnlockDiagnosticVMOptions",
                // Otherwise each JVM compiles all that the trial start has used, which most of them never need.
                "-XX:-AOTReplayTraining",
                // At a random address, each JVM would have to change all pointers in its copy of the archive.
                "-XX:ArchiveRelocationMode=0",
                "-cp",
                UnsignedJars.replaceIn(classPath, archive.get()));
    }

    private static Process begin(
            String classPath, List<String> options, List<String> arguments, Map<String, String> environment)
            throws IOException {
        List<String> command = new ArrayList<>(List.of(JavaProcess.java()));
        command.addAll(JavaProcess.ownOptions());
        command.addAll(options);
        command.addAll(List.of("-cp", classPath, MainClass.in(classPath)));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command);
        builder.environment().putAll(environment);
        return builder.redirectErrorStream(true).start();
    }

    /**
     * Returns nothing if this JVM has an archive that its children inherit, or if there is no place for one.
     *
     * @throws IOException if the archive cannot be made, because all later tests would be slow for no visible reason
     */
    private static synchronized Optional<Path> of(String classPath) throws IOException {
        Optional<Path> directory = Prepared.directory("classes");
        boolean inherited = JavaProcess.ownOptions().stream()
                .anyMatch(option -> option.startsWith("-XX:AOTCache=") || option.startsWith("-XX:SharedArchiveFile="));
        if (directory.isEmpty() || inherited) {
            return Optional.empty();
        }
        Path archive = directory.get().resolve(name(classPath));
        if (!Files.exists(archive) && !Boolean.parseBoolean(System.getProperty("spg99.train", "true"))) {
            return Optional.empty();
        }
        Files.createDirectories(directory.get());
        try (FileChannel lock = FileChannel.open(
                directory.get().resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            lock.lock();
            if (!Files.exists(archive) && !FAILURES.containsKey(archive)) {
                deleteOutdated(directory.get(), classPath);
                UnsignedJars.copy(classPath, archive);
                make(UnsignedJars.replaceIn(classPath, archive), archive);
            }
        }
        if (!Files.exists(archive)) {
            throw new IOException("The class archive could not be made; -Dspg99.train=false runs without it. "
                    + FAILURES.get(archive));
        }
        return Optional.of(archive);
    }

    /** Names the JVM, its options, and the jars with their times. */
    private static String name(String classPath) throws IOException {
        StringBuilder all = new StringBuilder(Runtime.version().toString());
        all.append(JavaProcess.ownOptions());
        for (String entry : entries(classPath).toList()) {
            Path jar = Path.of(entry);
            all.append(entry).append(Files.exists(jar) ? Files.getLastModifiedTime(jar) : "");
        }
        return "%s%08x.aot".formatted(prefix(classPath), all.toString().hashCode());
    }

    private static String prefix(String classPath) {
        return "%08x-".formatted(classPath.hashCode());
    }

    /** An archive takes more than 100 MB, and each change of a jar needs a new one. */
    private static void deleteOutdated(Path directory, String classPath) throws IOException {
        try (DirectoryStream<Path> archives = Files.newDirectoryStream(directory, prefix(classPath) + "*")) {
            for (Path archive : archives) {
                Files.delete(archive);
            }
        }
    }

    /** The trial start uses a bucket if it can, because the client of S3 has thousands of classes. */
    private static void make(String classPath, Path archive) throws IOException {
        Path data = DevProcess.temporaryDirectory();
        Path aside = archive.resolveSibling("new.aot");
        Files.deleteIfExists(aside);
        try (FarBucket bucket = FarBucket.isInstalled() ? FarBucket.start(data.resolve("s3")) : null) {
            List<String> arguments = new ArrayList<>(List.of("dev", "--data"));
            arguments.add(data.resolve("data").toString());
            arguments.addAll(List.of("--http-port", "0", "--gateway-port", "0", "--train", String.valueOf(WAKES)));
            Process training = begin(
                    classPath,
                    List.of("-Dspg99.prepared=" + System.getProperty("spg99.prepared"), "-XX:AOTCacheOutput=" + aside),
                    arguments,
                    bucket == null ? Map.of() : bucket.environment("training"));
            ProcessOutput output = ProcessOutput.of(training);
            if (!ChildProcess.awaitOrKill(training, LIMIT)) {
                FAILURES.put(
                        archive, "Its trial start did not end: limit=%s output=%s".formatted(LIMIT, output.text()));
            } else if (training.exitValue() != 0 || !Files.exists(aside)) {
                FAILURES.put(
                        archive,
                        "Its trial start failed: status=%d output=%s".formatted(training.exitValue(), output.text()));
            } else {
                Files.move(aside, archive, StandardCopyOption.ATOMIC_MOVE);
            }
        } finally {
            FileTree.delete(data);
        }
    }
}
