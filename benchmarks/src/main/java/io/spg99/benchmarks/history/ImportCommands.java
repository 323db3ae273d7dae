package io.spg99.benchmarks.history;

import io.spg99.benchmarks.measure.PeakMemory;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.Stream;

/** Runs {@code spg99} and PostgreSQL's client programs as a user does. Both get the same pg_dump and pg_restore. */
public final class ImportCommands {

    /** @param megabytes the peak RSS of the command and its child programs */
    record Cost(Duration time, double megabytes) {

        Cost then(Cost next) {
            return new Cost(time.plus(next.time), Math.max(megabytes, next.megabytes));
        }
    }

    private final Path programs;
    private final Path directory;

    /** @param directory for temporary files */
    ImportCommands(Path directory) throws IOException {
        this.directory = directory;
        this.programs = programs();
    }

    /** In a package and in a clone, the launcher lies in a directory above the jars. */
    private static Path launcher() {
        try {
            Path code = Path.of(ImportCommands.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            return Stream.iterate(code, Objects::nonNull, Path::getParent)
                    .map(above -> above.resolve("spg99"))
                    .filter(Files::isRegularFile)
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("there is no launcher above " + code));
        } catch (URISyntaxException e) {
            throw new IllegalStateException(e);
        }
    }

    private static Path programs() throws IOException {
        List<Path> candidates = new ArrayList<>();
        for (Path builds : directories("SPG99_POSTGRES_BUILDS")) {
            try (Stream<Path> entries = Files.list(builds)) {
                entries.sorted().map(build -> build.resolve("bin")).forEach(candidates::add);
            }
        }
        candidates.addAll(directories("PATH"));
        // An import uses the programs of the new database's version.
        String wanted = System.getenv().getOrDefault("SPG99_DEFAULT_POSTGRES_VERSION", "17");
        for (Path bin : candidates) {
            List<String> version = List.of(bin.resolve("pg_dump").toString(), "--version");
            if (Files.isExecutable(bin.resolve("pg_dump"))
                    && Programs.run(version, Map.of(), "", Duration.ofMinutes(1))
                            .contains(") " + wanted + ".")) {
                return bin;
            }
        }
        throw new IOException(
                "pg_dump %s is missing: 'spg99 postgres add --version %s' installs it".formatted(wanted, wanted));
    }

    private static List<Path> directories(String variable) {
        return Stream.of(System.getenv().getOrDefault(variable, "").split(":"))
                .filter(entry -> !entry.isEmpty())
                .map(entry -> Path.of(entry).toAbsolutePath())
                .filter(Files::isDirectory)
                .toList();
    }

    ProcessBuilder program(String name, String... arguments) {
        return command(programs.resolve(name), arguments);
    }

    /** Returns a command of the client that needs none of PostgreSQL's programs. */
    public static ProcessBuilder client(DevProcess dev, String... arguments) {
        ProcessBuilder command = command(launcher(), arguments);
        Map<String, String> environment = command.environment();
        environment.remove("SPG99_PROFILE");
        environment.put("SPG99_URL", dev.get("api_url"));
        environment.put("SPG99_TOKEN", dev.get("api_key"));
        return command;
    }

    ProcessBuilder spg99(DevProcess dev, String... arguments) {
        ProcessBuilder command = client(dev, arguments);
        Map<String, String> environment = command.environment();
        environment.put("SPG99_POSTGRES_BUILDS", directory.resolve("no-builds").toString());
        environment.merge("PATH", programs.toString(), (path, first) -> first + ":" + path);
        environment.put("TMPDIR", directory.toString());
        return command;
    }

    private static ProcessBuilder command(Path program, String... arguments) {
        ProcessBuilder command = new ProcessBuilder(Stream.concat(Stream.of(program.toString()), Stream.of(arguments))
                .toList());
        command.environment().keySet().removeIf(name -> name.startsWith("PG"));
        return command.redirectErrorStream(true);
    }

    /** @throws IOException with the command's output, if it fails */
    public static Cost run(ProcessBuilder command) throws IOException, InterruptedException {
        long begin = System.nanoTime();
        Process process = command.start();
        try (PeakMemory memory = PeakMemory.ofCommand(process.toHandle())) {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new IOException("a command failed: command=" + command.command() + " output=" + output);
            }
            return new Cost(Duration.ofNanos(System.nanoTime() - begin), memory.megabytes());
        } finally {
            process.destroy();
        }
    }
}
