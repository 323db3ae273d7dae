package io.spg99.client.postgres;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The {@code pg_dump}, {@code pg_restore} and {@code psql} of one PostgreSQL version on this machine. */
public final class ClientPrograms {

    private static final Pattern VERSION = Pattern.compile("\\(PostgreSQL\\) (\\d+)");

    /** Reads the standard output of a program. */
    public interface Output<T> {
        T read(InputStream output) throws IOException;
    }

    private final Path directory;
    private final int major;
    private final Map<String, String> environment;

    private ClientPrograms(Path directory, int major, Map<String, String> environment) {
        this.directory = directory;
        this.major = major;
        this.environment = environment;
    }

    /** Returns the programs whose version is at least {@code oldestMajor}, and nearest to the bundled one. */
    public static ClientPrograms find(Map<String, String> environment, int oldestMajor) {
        return find(environment, oldestMajor, MajorVersions.BUNDLED);
    }

    /** The same, nearest to {@code preferredMajor}. */
    public static ClientPrograms find(Map<String, String> environment, int oldestMajor, int preferredMajor) {
        int best = Math.max(oldestMajor, preferredMajor);
        List<ClientPrograms> found = new ArrayList<>();
        for (Path directory : directories(environment)) {
            ClientPrograms programs =
                    new ClientPrograms(directory, major(directory, "pg_dump", environment), environment);
            if (programs.major == best) {
                return programs;
            }
            found.add(programs);
        }
        return found.stream()
                .filter(programs -> programs.major >= oldestMajor)
                .min(Comparator.comparing((ClientPrograms programs) -> programs.major > best)
                        .thenComparingInt(programs -> Math.abs(programs.major - best)))
                .orElseThrow(() -> missing(oldestMajor, found));
    }

    /** Returns the programs of this version and no other. */
    public static ClientPrograms exactly(Map<String, String> environment, int major) {
        return directories(environment).stream()
                .filter(directory -> major(directory, "pg_dump", environment) == major)
                .findFirst()
                .map(directory -> new ClientPrograms(directory, major, environment))
                .orElseThrow(() -> new TransferFailure(
                        "this needs pg_dump %1$d, as the import has used; 'spg99 postgres add --version %1$d' installs it"
                                .formatted(major)));
    }

    private static TransferFailure missing(int oldestMajor, List<ClientPrograms> found) {
        int newest = found.stream().mapToInt(ClientPrograms::major).max().orElse(0);
        return new TransferFailure(
                "this needs pg_dump and pg_restore %d or newer, and this machine has %s; '%s' installs them"
                        .formatted(
                                oldestMajor,
                                newest == 0 ? "none" : "only " + newest,
                                MajorVersions.addCommand(oldestMajor)));
    }

    /** Returns the programs that dump this server, preferably those of its own version. */
    public static ClientPrograms forServer(Map<String, String> environment, Endpoint server) {
        try (Connection connection = server.connect()) {
            return find(environment, connection.getMetaData().getDatabaseMajorVersion());
        } catch (SQLException e) {
            throw TransferFailure.of("cannot read the version of " + server, e);
        }
    }

    /** Returns one program of at least this version. The user's PATH comes first. */
    public static Optional<Path> locate(Map<String, String> environment, String program, int oldestMajor) {
        return Stream.concat(paths(environment, "PATH"), directories(environment).stream())
                .distinct()
                .filter(directory -> Files.isExecutable(directory.resolve(program))
                        && major(directory, program, environment) >= oldestMajor)
                .map(directory -> directory.resolve(program))
                .findFirst();
    }

    private static List<Path> directories(Map<String, String> environment) {
        Stream<Path> builds = paths(environment, "SPG99_POSTGRES_BUILDS").flatMap(root -> installations(root, ""));
        Stream<Path> packages = Stream.concat(
                installations(Path.of("/usr/lib/postgresql"), ""), installations(Path.of("/usr"), "pgsql-"));
        return Stream.of(builds, paths(environment, "PATH"), packages)
                .flatMap(directories -> directories)
                .filter(directory -> Files.isExecutable(directory.resolve("pg_dump"))
                        && Files.isExecutable(directory.resolve("pg_restore")))
                .distinct()
                .toList();
    }

    private static Stream<Path> paths(Map<String, String> environment, String variable) {
        return Stream.of(environment.getOrDefault(variable, "").split(":"))
                .filter(entry -> !entry.isEmpty())
                .map(Path::of);
    }

    private static Stream<Path> installations(Path root, String prefix) {
        try (Stream<Path> entries = Files.list(root)) {
            return entries
                    .filter(entry -> entry.getFileName().toString().matches(prefix + "[^.].*"))
                    .map(entry -> entry.resolve("bin"))
                    .sorted()
                    .toList()
                    .stream();
        } catch (IOException e) {
            return Stream.empty();
        }
    }

    /** Returns 0 for a program that does not run. */
    private static int major(Path directory, String program, Map<String, String> environment) {
        try {
            Matcher version = VERSION.matcher(new ClientPrograms(directory, 0, environment)
                    .read(
                            program,
                            List.of("--version"),
                            out -> new String(out.readNBytes(1000), StandardCharsets.UTF_8)));
            return version.find() ? Integer.parseInt(version.group(1)) : 0;
        } catch (TransferFailure e) {
            return 0;
        }
    }

    public Map<String, String> environment() {
        return environment;
    }

    public int major() {
        return major;
    }

    /**
     * Runs a program to its end. It gets the server's password in its environment.
     *
     * @param messages gets each line of the standard error
     * @throws TransferFailure with the program's error, if it fails
     */
    public void run(String program, Optional<Endpoint> server, List<String> arguments, Consumer<String> messages) {
        try (RunningProgram running = start(program, server, arguments, messages)) {
            running.await(() -> false);
        }
    }

    /** Runs pg_restore, which is stopped while {@code pause} holds. */
    public void restore(Endpoint target, List<String> arguments, BooleanSupplier pause) {
        try (RunningProgram running = start("pg_restore", Optional.of(target), arguments, line -> {})) {
            running.await(pause);
        }
    }

    /** Runs a program that connects to no server. If {@code reader} returns before the end, the program is ended. */
    public <T> T read(String program, List<String> arguments, Output<T> reader) {
        return read(program, Optional.empty(), arguments, reader);
    }

    /** The same as {@link #read(String, List, Output)}, for a program that may connect to a server. */
    public <T> T read(String program, Optional<Endpoint> server, List<String> arguments, Output<T> reader) {
        try (RunningProgram running = start(program, server, arguments, line -> {})) {
            T result = reader.read(running.output());
            if (running.output().read() < 0) {
                running.await(() -> false);
            }
            return result;
        } catch (IOException e) {
            throw new TransferFailure("cannot read the output of %s: %s".formatted(program, e.getMessage()));
        }
    }

    /** Runs a query with psql, and returns its rows. NULL is the empty string. */
    public List<List<String>> query(Endpoint server, String query, int columns) {
        if (!Files.isExecutable(directory.resolve("psql"))) {
            return directories(environment).stream()
                    .filter(other -> Files.isExecutable(other.resolve("psql")))
                    .findFirst()
                    .map(other -> new ClientPrograms(other, 0, environment).query(server, query, columns))
                    .orElseThrow(() -> new TransferFailure(
                            "this needs psql beside pg_dump, and 'spg99 postgres add' installs both"));
        }
        List<String> values = List.of(read(
                        "psql",
                        Optional.of(server.with("client_encoding", "UTF8")),
                        List.of(
                                "--no-psqlrc",
                                "--no-align",
                                "--tuples-only",
                                "--field-separator-zero",
                                "--record-separator-zero",
                                "--command=" + query),
                        output -> new String(output.readAllBytes(), StandardCharsets.UTF_8))
                .split("\0", -1));
        return IntStream.range(0, values.size() / columns)
                .mapToObj(row -> values.subList(row * columns, (row + 1) * columns))
                .toList();
    }

    private RunningProgram start(
            String program, Optional<Endpoint> server, List<String> arguments, Consumer<String> messages) {
        List<String> command =
                new ArrayList<>(List.of(directory.resolve(program).toString()));
        server.ifPresent(endpoint -> command.addAll(List.of("--no-password", "--dbname=" + endpoint.conninfo())));
        command.addAll(arguments);
        ProcessBuilder builder = new ProcessBuilder(command);
        Map<String, String> variables = builder.environment();
        variables.clear();
        variables.putAll(environment);
        // The user's variables describe the source, and the connection string has what they say.
        variables
                .keySet()
                .removeIf(name -> name.startsWith("PG") || name.startsWith("SPG99_") || name.equals("LANGUAGE"));
        // Progress and errors are recognized by their English words.
        variables.put("LC_ALL", "C");
        server.flatMap(Endpoint::password).ifPresent(password -> variables.put("PGPASSWORD", password));
        return new RunningProgram(program, builder, messages);
    }
}
