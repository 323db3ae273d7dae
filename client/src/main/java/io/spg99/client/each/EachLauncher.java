package io.spg99.client.each;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.text.Quoting;
import io.spg99.client.api.DatabaseName;
import io.spg99.client.api.JobToken;
import io.spg99.client.command.Call;
import io.spg99.client.command.SignIn;
import io.spg99.client.command.connect.Dsn;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Progress;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.postgres.TransferFailure;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;

/** Runs the user's programs for {@code spg99 each}: it gives them the variables of one database, and a log. */
final class EachLauncher implements AutoCloseable {

    /**
     * A run that needs no further request.
     *
     * @param log as the user would type it
     * @param application the {@code application_name} that the program is given
     * @param run gets a task that it calls several times a second while the program runs
     */
    record Launch(Path log, String application, Function<Runnable, UserProgram.Exit> run) {}

    private static final String REHEARSAL_OF = "SPG99_REHEARSAL_OF";

    private static final List<String> JDBC_VARIABLES =
            List.of("JDBC_DATABASE_URL", "FLYWAY_URL", "LIQUIBASE_COMMAND_URL");

    /** The last two would override the host. */
    private static final Set<String> NEVER_INHERITED =
            Set.of("SPG99_TOKEN", SignIn.GRANT, JobToken.FILE, JobToken.VALUE, REHEARSAL_OF, "PGSERVICE", "PGHOSTADDR");

    private final Call call;
    private final Progress progress;
    private final EachAccess access;
    private final List<String> urlVariables;
    private final EachTrust trust;
    private final Optional<Duration> limit;

    /** The login of each tenant, by its name. */
    private final Map<String, EachLogins> tenants = new ConcurrentHashMap<>();

    /** The variables of which the user has been told that programs lack them. */
    private final Set<String> withheld = ConcurrentHashMap.newKeySet();

    /** The directory of the logs, as the user would type it; empty until the first run. */
    private Optional<Path> logs = Optional.empty();

    EachLauncher(Call call, Progress progress, EachAccess access) {
        this.call = call;
        this.progress = progress;
        this.access = access;
        this.trust = new EachTrust(call, access);
        this.limit = EachOptions.runTimeout(call);
        this.urlVariables = Stream.concat(
                        Stream.of("DATABASE_URL"),
                        call.value("--env").stream().flatMap(list -> Stream.of(list.split(",", -1))))
                .map(String::strip)
                .toList();
        // The message leaves the value out, because NAME=VALUE can have a password.
        if (!urlVariables.stream().allMatch(name -> name.matches("[A-Za-z_]\\w*"))) {
            throw Failure.wrongCall("--env takes only names of variables, such as DIRECT_URL");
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
            // A log can quote customers' rows.
            Files.createDirectories(call.caller().directory().resolve(tenant), DurableFiles.PRIVATE_DIRECTORY);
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
        return Files.createTempDirectory(temporaryDirectory(call.caller()), "spg99-each-");
    }

    static Path temporaryDirectory(ShellCaller caller) {
        return caller.directory().resolve(caller.variable("TMPDIR").orElse(System.getProperty("java.io.tmpdir")));
    }

    synchronized Optional<Path> logs() {
        return logs;
    }

    /** @param target the original itself, or the branch of its rehearsal */
    Launch prepare(UserProgram program, ProgramInput input, DatabaseName original, DatabaseName target) {
        boolean rehearses = !target.equals(original);
        Dsn dsn = access.dsn(target);
        EachLogins logins = tenants.computeIfAbsent(original.tenant(), any -> access.tenantLogin(original))
                .and(rehearses ? access.dsn(original) : dsn, dsn);
        if (program.words().stream().anyMatch(word -> logins.areIn("", word))) {
            throw new TransferFailure("the program's arguments have a login of the tenant, so every run would use the"
                    + " same database: use single quotes, as in sh -c 'tool \"$DATABASE_URL\"'");
        }
        Map<String, String> environment = variables(target, dsn);
        inherit(environment, logins);
        if (rehearses) {
            environment.put(REHEARSAL_OF, original.toString());
        }
        Path log = log(original, rehearses ? ".rehearsal.log" : ".log");
        Path file = call.caller().directory().resolve(log);
        return new Launch(log, application(), meanwhile -> {
            long began = System.nanoTime();
            return program.run(environment, logins.passwords(), file, input, () -> {
                meanwhile.run();
                return reasonToStop(Duration.ofNanos(System.nanoTime() - began));
            });
        });
    }

    private String application() {
        return call.caller().variable("PGAPPNAME").orElse(EachSessions.APPLICATION);
    }

    private Optional<String> reasonToStop(Duration elapsed) {
        if (call.isInterrupted()) {
            return Optional.of("the command was interrupted");
        }
        return limit.filter(most -> elapsed.compareTo(most) > 0)
                .map(most -> "--run-timeout has ended the program after " + Progress.time(most));
    }

    private Map<String, String> variables(DatabaseName name, Dsn dsn) {
        Map<String, String> environment = new HashMap<>();
        dsn.variables().map(pair -> pair.split("=", 2)).forEach(pair -> environment.put(pair[0], pair[1]));
        EachTrust.Authorities authorities = trust.authorities();
        environment.put(EachTrust.NODE_VARIABLE, authorities.forNode().toString());
        // With a server name for the platform's certificate, other clients get that of the operator.
        Optional<String> platformCa = Optional.of(authorities.platform().toString())
                .filter(any -> dsn.serverName().isEmpty()
                        && call.caller().variable("PGSSLROOTCERT").isEmpty());
        platformCa.ifPresent(file -> environment.put("PGSSLROOTCERT", file));
        Optional<EachVerification> wanted = EachVerification.of(call.caller())
                .map(asked -> new EachVerification(asked.mode(), asked.roots().or(() -> platformCa)));
        wanted.ifPresent(asked -> environment.put("PGSSLMODE", asked.mode()));
        // SQLAlchemy knows only this scheme.
        String plain = dsn.uri().replaceFirst("^postgres:", "postgresql:");
        String url = wanted.map(asked -> asked.inUrl(plain, "")).orElse(plain);
        urlVariables.forEach(variable -> environment.put(variable, url));
        // Without a version, PgJDBC sends the application's name only after the login.
        String named = dsn.jdbc() + "&assumeMinServerVersion=17&ApplicationName=" + Quoting.url(application());
        String jdbc = wanted.or(() -> platformCa.map(file -> new EachVerification("verify-ca", platformCa)))
                .map(asked -> asked.inUrl(named, "&sslfactory=org.postgresql.ssl.DefaultJavaSSLFactory"))
                .orElse(named);
        JDBC_VARIABLES.forEach(variable -> environment.putIfAbsent(variable, jdbc));
        environment.put("PGAPPNAME", application());
        environment.put("SPG99_DATABASE", name.toString());
        return environment;
    }

    @Override
    public void close() {
        trust.close();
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
