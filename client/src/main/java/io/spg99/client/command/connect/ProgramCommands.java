package io.spg99.client.command.connect;

import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.option.PostgresOptions;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.MajorVersions;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/** Runs PostgreSQL's client programs on a database: {@code spg99 psql}, {@code pgbench}, {@code pg_dump}. */
public final class ProgramCommands {

    private ProgramCommands() {}

    public static List<Command> all() {
        return List.of(
                command("psql").examples("acme/shop", "acme/shop -c 'SELECT now()'"),
                command("pgbench").examples("acme/shop -i -s 10", "acme/shop -c 8 -T 30"),
                command("pg_dump").examples("acme/shop -Fc -f shop.dump"));
    }

    private static Command command(String program) {
        return Command.of(
                program,
                "TENANT/DB [ARGS...]",
                "Run %s on a database, and pass ARGS to it.".formatted(program),
                call -> run(call, program));
    }

    private static void run(Call call, String program) {
        if (call.has("--output")) {
            throw Failure.wrongCall(
                    "--output does not apply to %s: put its own options after TENANT/DB".formatted(program));
        }
        String path = choose(call, program);
        call.output().raw(Dsn.of(call).script(path, call.otherArguments()));
    }

    /** Prefers a program that knows the database's version. Only pg_dump refuses a newer server. */
    private static String choose(Call call, String program) {
        Optional<Integer> version = Dsn.describe(call, call.database()).flatMap(PostgresOptions::versionIn);
        Optional<Path> found = version.flatMap(major -> ClientPrograms.locate(call.environment(), program, major));
        if (found.isPresent()) {
            return found.get().toString();
        }
        if (version.isPresent() && program.equals("pg_dump")) {
            throw Failure.failed("%s needs pg_dump %d or newer; '%s' installs it"
                    .formatted(call.database(), version.get(), MajorVersions.addCommand(version.get())));
        }
        requireInstalled(call.caller(), program);
        return program;
    }

    private static void requireInstalled(ShellCaller caller, String program) {
        boolean found = Stream.of(caller.variable("PATH").orElse("").split(":"))
                .map(directory -> Path.of(directory, program))
                .anyMatch(Files::isExecutable);
        if (!found) {
            throw Failure.failed("%s is not installed (Debian: apt-get install %s)"
                    .formatted(program, program.equals("pgbench") ? "postgresql-contrib" : "postgresql-client"));
        }
    }
}
