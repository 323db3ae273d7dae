package io.spg99.server.cli;

import io.spg99.postgres.AddedBuild;
import io.spg99.postgres.BuildDirectories;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.Pgvector;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.PostgresMajor;
import io.spg99.server.builds.BuildInstaller;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code ./spg99 postgres add} and {@code ./spg99 postgres list}. */
@Command(
        name = "postgres",
        description = "Add PostgreSQL builds to this machine, and list them.",
        footer = {"spg99 postgres add", "spg99 postgres list"},
        synopsisSubcommandLabel = "COMMAND",
        mixinStandardHelpOptions = true)
final class PostgresCommand {

    private static final String ROW = "%-14s %-8s %-20s %-16s %s%n";

    @Spec
    private @Nullable CommandSpec spec;

    @Command(
            name = "add",
            description = "Install conda-forge's PostgreSQL with pgvector, lz4 and the client programs, or register"
                    + " an installed one. New databases of its version run on it. A running platform needs no restart.",
            footer = {
                "spg99 postgres add",
                "spg99 postgres add --postgis",
                "spg99 postgres add /usr/lib/postgresql/17",
                "spg99 postgres add --version 18"
            })
    int add(
            @Option(
                            names = {"-h", "--help"},
                            usageHelp = true,
                            description = "Show this help message and exit.")
                    boolean help,
            @Option(names = "--postgis", description = "Install PostGIS too.") boolean postgis,
            @Option(
                            names = "--version",
                            paramLabel = "MAJOR",
                            description =
                                    "17 (default) or 18. Of a later version, only the programs for 'db import' are added.")
                    Optional<Integer> version,
            @Parameters(
                            paramLabel = "DIR",
                            arity = "0..1",
                            description = "The installation to register, such as /usr for Debian's or PGDG's packages.")
                    Optional<Path> directory)
            throws IOException {
        int number = version.orElse(PostgresMajor.BUNDLED.number());
        Optional<PostgresMajor> major = PostgresMajor.numbered(number);
        if (number < PostgresMajor.BUNDLED.number()) {
            throw new ParameterException(
                    commandLine(), "--version must be 17 or later: the programs of 17 also import from older servers");
        }
        if (postgis && (major.isEmpty() || directory.isPresent())) {
            throw new ParameterException(
                    commandLine(),
                    "--postgis cannot be combined with DIR or another version than " + PostgresMajor.alternatives());
        }
        Optional<AddedBuild> build;
        if (major.isEmpty()) {
            build = Optional.empty();
        } else if (directory.isEmpty()) {
            build = Optional.of(installer().install(major.get(), postgis));
        } else if (version.isEmpty()) {
            build = Optional.of(installer().register(directory.get()));
        } else {
            build = installer().register(directory.get(), major.get());
        }
        if (build.isPresent()) {
            announce(build.get());
            Pgvector.faults(build.get())
                    .ifPresent(faults -> commandLine()
                            .getErr()
                            .printf("Warning: %s.%nWhen you can, %s.%n", faults, Pgvector.REMEDY));
        } else {
            commandLine()
                    .getOut()
                    .printf(
                            "Added pg_dump and pg_restore %s for 'spg99 db import'. No database runs on that installation.%n",
                            installer().addClients(number, directory));
        }
        return 0;
    }

    private void announce(AddedBuild build) throws IOException {
        PrintWriter out = commandLine().getOut();
        out.printf("""
                Added the build %s (PostgreSQL %s). New databases of version %s run on it, and a running platform needs no restart.
                Databases that already have this build see new extensions at their next start.
                """, build.name(), build.version(), build.major());
        if (build.major() == PostgresMajor.BUNDLED) {
            out.printf("""
                    Other databases keep their build. This moves one:
                      spg99 db set TENANT/DB --postgres-build %s
                    """, build.name());
            return;
        }
        out.printf("""
                The default version has not changed. These commands create a database on %1$s, and upgrade one:
                  spg99 db create TENANT/DB --postgres %1$s
                  spg99 db upgrade TENANT/DB --to %1$s
                """, build.major());
        if (majors(installer().list()).noneMatch(PostgresMajor.BUNDLED::equals)) {
            out.printf(
                    "An upgrade also needs programs of %s that the bundled build lacks. 'spg99 postgres add' installs them.%n",
                    PostgresMajor.BUNDLED);
        }
    }

    private static Stream<PostgresMajor> majors(List<BuildInstaller.Listed> entries) {
        return entries.stream().flatMap(entry -> entry.build().stream()).map(AddedBuild::major);
    }

    @Command(
            name = "list",
            description = "List the PostgreSQL builds of this machine.",
            footer = "spg99 postgres list",
            mixinStandardHelpOptions = true)
    int list() throws IOException {
        PrintWriter out = commandLine().getOut();
        out.printf(ROW, "BUILD", "VERSION", "USED FOR", "ADDS", "DIRECTORY");
        Set<String> seen = new HashSet<>();
        List<BuildInstaller.Listed> entries = installer().list();
        Set<PostgresMajor> seenMajors = EnumSet.noneOf(PostgresMajor.class);
        boolean oneMajor = majors(entries).allMatch(PostgresMajor.BUNDLED::equals);
        Function<PostgresMajor, String> forNew = major -> oneMajor ? "new databases" : "new databases on " + major;
        for (BuildInstaller.Listed entry : entries) {
            if (entry.build().isPresent()) {
                AddedBuild build = entry.build().get();
                String use = seenMajors.add(build.major())
                        ? forNew.apply(build.major())
                        : seen.contains(build.name()) ? "nothing (replaced)" : "its databases";
                seen.add(build.name());
                out.printf(ROW, build.name(), build.version(), use, additions(build), entry.path());
            } else if (entry.problem().isEmpty()) {
                out.printf(ROW, "-", entry.version(), "import", "-", entry.path());
            }
        }
        String use = seenMajors.contains(PostgresMajor.BUNDLED) ? "its databases" : forNew.apply(PostgresMajor.BUNDLED);
        out.printf(ROW, PostgresBuilds.BUNDLED, PostgresBinaries.bundledVersion(), use, "-", "-");
        entries.forEach(entry -> entry.problem()
                .ifPresent(problem -> commandLine().getErr().printf("Cannot use %s: %s%n", entry.path(), problem)));
        return entries.stream().anyMatch(entry -> entry.problem().isPresent()) ? 1 : 0;
    }

    private static String additions(AddedBuild build) {
        List<String> names = Stream.of("vector", "postgis")
                .filter(build.extensions()::contains)
                .toList();
        return names.isEmpty() ? "-" : String.join(", ", names);
    }

    private BuildInstaller installer() throws IOException {
        return new BuildInstaller(
                BuildDirectories.ofThisProcess(),
                OsUser.forPostgres(),
                commandLine().getErr()::println);
    }

    private CommandLine commandLine() {
        return Objects.requireNonNull(spec).commandLine();
    }
}
