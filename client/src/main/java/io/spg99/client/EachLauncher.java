package io.spg99.client;

import io.spg99.client.each.UserProgram;
import io.spg99.client.transfer.Progress;
import io.spg99.client.transfer.TransferFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Runs the user's programs for {@code spg99 each}: it gives them the variables of one database, and a log. */
final class EachLauncher {

    /**
     * A run that needs no further request.
     *
     * @param log as the user would type it
     */
    record Launch(Path log, Supplier<UserProgram.Exit> run) {}

    private static final String REHEARSAL_OF = "SPG99_REHEARSAL_OF";

    /** The last two would override the host. */
    private static final Set<String> NEVER_INHERITED = Set.of("SPG99_TOKEN", REHEARSAL_OF, "PGSERVICE", "PGHOSTADDR");

    /** A log can quote customers' rows. */
    private static final FileAttribute<?> PRIVATE =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwx------"));

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final List<String> urlVariables;

    /** The login of each tenant, by its name. */
    private final Map<String, Dsn> tenants = new ConcurrentHashMap<>();

    /** The variables of which the user has been told that programs lack them. */
    private final Set<String> withheld = ConcurrentHashMap.newKeySet();

    /** The directory of the logs, as the user would type it; empty until the first run. */
    private Optional<Path> logs = Optional.empty();

    EachLauncher(Call call, Progress progress, EachAccess access) {
        this.call = call;
        this.progress = progress;
        this.access = access;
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
    private synchronized Path log(DatabaseName name, String suffix) {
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

    /** @param target the original itself, or the branch of its rehearsal */
    Launch prepare(UserProgram program, DatabaseName original, DatabaseName target) {
        boolean rehearses = !target.equals(original);
        Dsn dsn = access.dsn(target);
        Dsn ofTenant = tenants.computeIfAbsent(
                original.tenant(), any -> access.patiently(() -> Dsn.ofTenant(call, original, Optional.empty())));
        EachLogins logins = EachLogins.of(ofTenant, rehearses ? access.dsn(original) : dsn, dsn);
        if (program.words().stream().anyMatch(word -> logins.areIn("", word))) {
            throw new TransferFailure("the program's arguments have a login of the tenant, so every run would use the"
                    + " same database: use single quotes, as in sh -c 'tool \"$DATABASE_URL\"'");
        }
        Map<String, String> environment = variables(target, dsn);
        inherit(environment, logins);
        // With this name, the wake of a rehearsal's branch comes after those of customers.
        environment.putIfAbsent("PGAPPNAME", "spg99 each");
        if (rehearses) {
            environment.put(REHEARSAL_OF, original.toString());
        }
        Path log = log(original, rehearses ? ".rehearsal.log" : ".log");
        Path file = call.caller().directory().resolve(log);
        return new Launch(log, () -> program.run(environment, logins.passwords(), file, call::isInterrupted));
    }

    private Map<String, String> variables(DatabaseName name, Dsn dsn) {
        Map<String, String> environment = new HashMap<>();
        dsn.variables().map(pair -> pair.split("=", 2)).forEach(pair -> environment.put(pair[0], pair[1]));
        EachVerification.of(call.caller()).ifPresent(wanted -> environment.put("PGSSLMODE", wanted.mode()));
        String url = verifying(dsn.uri(), "");
        urlVariables.forEach(variable -> environment.put(variable, url));
        environment.put(
                "JDBC_DATABASE_URL", verifying(dsn.jdbc(), "&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"));
        environment.put("SPG99_DATABASE", name.toString());
        return environment;
    }

    private String verifying(String url, String forSystemRoots) {
        return EachVerification.of(call.caller())
                .map(wanted -> wanted.inUrl(url, forSystemRoots))
                .orElse(url);
    }

    /** Adds the caller's variables. A tool that got a fixed login would change the same database in every run. */
    private void inherit(Map<String, String> environment, EachLogins logins) {
        String key = call.api().server().key();
        Map<String, String> inherited = new HashMap<>(call.environment());
        inherited.keySet().removeIf(name -> NEVER_INHERITED.contains(name) || environment.containsKey(name));
        inherited.values().removeIf(value -> Cells.hasApiKey(value) || (!key.isEmpty() && value.contains(key)));
        List<String> withLogin = inherited.entrySet().stream()
                .filter(variable -> logins.areIn(variable.getKey(), variable.getValue()))
                .map(Map.Entry::getKey)
                .sorted()
                .toList();
        withLogin.forEach(inherited::remove);
        environment.putAll(inherited);
        if (withheld.addAll(withLogin)) {
            progress.say("Programs do not get these variables, which have a login of the tenant: %s."
                            .formatted(String.join(", ", withLogin))
                    + " --env NAME gives a variable the URL of each database.");
        }
    }
}
