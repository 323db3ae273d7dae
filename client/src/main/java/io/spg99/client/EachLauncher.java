package io.spg99.client;

import io.spg99.client.each.UserProgram;
import io.spg99.client.transfer.TransferFailure;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Runs the user's programs for {@code spg99 each}: it gives them the variables of one database, and a log. */
final class EachLauncher {

    /** The last two would override the host. */
    private static final Set<String> NEVER_INHERITED = Set.of("SPG99_TOKEN", "PGSERVICE", "PGHOSTADDR");

    private static final String REHEARSAL_OF = "SPG99_REHEARSAL_OF";

    /** A log can quote customers' rows. */
    private static final FileAttribute<?> PRIVATE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private final Call call;
    private final List<String> urlVariables;

    /** The directory of the logs, as the user would type it; empty until the first run. */
    private Optional<Path> logs = Optional.empty();

    EachLauncher(Call call) {
        this.call = call;
        this.urlVariables = Stream.concat(
                        Stream.of("DATABASE_URL"),
                        call.value("--env").stream().flatMap(list -> Stream.of(list.split(",", -1))))
                .map(String::strip)
                .toList();
        // The message leaves the value out, because NAME=VALUE can have a password.
        if (!urlVariables.stream().allMatch(name -> name.matches("[A-Za-z_]\\w*"))) {
            throw Failure.wrongCall("--env takes only names of variables, such as FLYWAY_URL");
        }
    }

    UserProgram find(List<String> words) {
        return UserProgram.find(
                        words,
                        call.caller().directory(),
                        call.caller().variable("PATH").orElse("/usr/bin:/bin"))
                .orElseThrow(() -> Failure.wrongCall(
                        "there is no program '%s', or it is not executable".formatted(words.getFirst())));
    }

    /** Returns the log of a database, whose directory exists then. The {@code suffix} ends its name. */
    synchronized Path log(DatabaseName name, String suffix) {
        try {
            if (logs.isEmpty()) {
                logs = Optional.of(newLogs());
            }
            Path tenant = logs.orElseThrow().resolve(name.tenant());
            Files.createDirectories(call.caller().directory().resolve(tenant), PRIVATE);
            return tenant.resolve(name.database() + suffix);
        } catch (IOException e) {
            throw new TransferFailure("cannot create the directory for the output: " + e.getMessage());
        }
    }

    private Path newLogs() throws IOException {
        Optional<String> state = call.value("--state");
        if (state.isPresent()) {
            return Path.of(state.get().replaceFirst("(?<=[^/])\\.jsonl?$", "") + ".logs");
        }
        String temporary = call.caller().variable("TMPDIR").orElse(System.getProperty("java.io.tmpdir"));
        return Files.createTempDirectory(call.caller().directory().resolve(temporary), "spg99-each-");
    }

    synchronized Optional<Path> logs() {
        return logs;
    }

    UserProgram.Exit run(UserProgram program, DatabaseName name, Dsn dsn, Path log) {
        return run(program, environment(name, dsn), dsn, log);
    }

    /**
     * Runs a program on a branch. It gets none of the caller's variables that could log in to the original.
     *
     * @param withheld gets the names of those variables
     */
    UserProgram.Exit rehearse(
            UserProgram program, DatabaseName original, Dsn ofOriginal, Dsn ofBranch, Path log, Set<String> withheld) {
        Map<String, String> environment =
                environment(new DatabaseName(original.tenant(), ofBranch.database()), ofBranch);
        Set<String> names = new TreeSet<>();
        environment.forEach((name, value) -> {
            if (value.equals(call.environment().get(name)) && hasLogin(name, value, ofOriginal)) {
                names.add(name);
            }
        });
        environment.keySet().removeAll(names);
        withheld.addAll(names);
        environment.put(REHEARSAL_OF, original.toString());
        return run(program, environment, ofBranch, log);
    }

    /** A password can be a word such as "postgres", which other variables have by chance. */
    private static boolean hasLogin(String name, String value, Dsn dsn) {
        return forms(dsn).stream()
                .anyMatch(password -> value.contains(":" + password + "@")
                        || value.contains("assword=" + password)
                        || (value.equals(password) && (password.length() >= 16 || name.matches("(?i).*(PASS|PW).*"))));
    }

    private UserProgram.Exit run(UserProgram program, Map<String, String> environment, Dsn dsn, Path log) {
        return program.run(environment, forms(dsn), call.caller().directory().resolve(log), call::isInterrupted);
    }

    /** Returns the password as the variables have it. */
    private static List<String> forms(Dsn dsn) {
        String login = String.valueOf(URI.create(dsn.uri()).getRawUserInfo());
        return Stream.of(
                        dsn.password(),
                        login.substring(login.indexOf(':') + 1),
                        URLEncoder.encode(dsn.password(), StandardCharsets.UTF_8))
                .distinct()
                .toList();
    }

    private Map<String, String> environment(DatabaseName name, Dsn dsn) {
        String key = call.api().server().key();
        Map<String, String> environment = new HashMap<>(call.environment());
        environment.keySet().removeAll(NEVER_INHERITED);
        environment.remove(REHEARSAL_OF);
        environment.values().removeIf(value -> Cells.hasApiKey(value) || (!key.isEmpty() && value.contains(key)));
        dsn.variables().map(pair -> pair.split("=", 2)).forEach(pair -> environment.put(pair[0], pair[1]));
        call.caller()
                .variable("PGSSLMODE")
                .filter(mode -> mode.startsWith("verify-"))
                .ifPresent(mode -> environment.put("PGSSLMODE", mode));
        urlVariables.forEach(variable -> environment.put(variable, dsn.uri()));
        environment.put("JDBC_DATABASE_URL", dsn.jdbc());
        environment.put("SPG99_DATABASE", name.toString());
        return environment;
    }
}
