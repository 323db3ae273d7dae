package io.spg99.server.dev;

import io.spg99.base.input.UserError;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBinaries;
import io.spg99.postgres.PostgresProcess;
import io.spg99.postgres.Programs;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Decides which parameters of {@code postgres -c} apply: those that the owner of a database could set. */
record ServerParameters(PostgresBinaries binaries, OsUser user) {

    private static final Duration LIMIT = Duration.ofMinutes(1);

    /** The guard reads a line of 4,096 bytes. */
    private static final int MOST_BYTES = 4000;

    private static final Pattern FORM = Pattern.compile("[A-Za-z_][\\w$]*(\\.[A-Za-z_][\\w$]*)*=[^\\n]*");

    /** These parameters cannot be ignored, because unexpected clients would get in, or data would be missing. */
    private static final Map<String, String> ESSENTIAL = Map.of(
            "config_file", "give its parameters with -c",
            "hba_file|ident_file|ssl_ca_file|ssl_crl_.*",
                    "SPG99 checks passwords, and each database's allowed_addresses",
            "ssl_cert_file|ssl_key_file", "name the files in SPG99_TLS_CERTIFICATE and SPG99_TLS_KEY",
            "archive_command|archive_library|restore_command|recovery_target.*",
                    "SPG99 archives its own WAL, and 'spg99 db restore' uses it",
            "primary_conninfo", "'spg99 db import --follow' follows another server",
            "unix_socket_permissions|unix_socket_group",
                    "the permissions of the socket's directory decide who connects");

    /** The owner role has been granted the right to set these parameters. */
    private static final Set<String> GRANTED = Set.of("log_min_duration_statement", "session_replication_role");

    /** Any session may set these, but commits and logins depend on their defaults. */
    private static final Set<String> FIXED =
            Set.of("synchronous_commit", "wal_sender_timeout", "local_preload_libraries", "password_encryption");

    /**
     * Returns the parameters that apply, and warns of the others. Blocks.
     *
     * @param given each as {@code NAME=VALUE}; the last value of a name counts
     * @throws UserError if PostgreSQL refuses one, or if it would be unsafe to ignore one
     */
    List<String> choose(List<String> given, Consumer<String> say) throws IOException {
        Map<String, String> parameters = parse(given);
        Map<String, String> contexts = postgres(List.of("--describe-config"))
                .lines()
                .map(line -> line.split("\t", 3))
                .filter(fields -> fields.length > 1)
                .collect(Collectors.toMap(fields -> fields[0].toLowerCase(Locale.ROOT), fields -> fields[1]));
        List<String> applied = new ArrayList<>();
        List<String> ignored = new ArrayList<>();
        parameters.forEach((name, value) -> {
            if (!FIXED.contains(name)
                    && ("user".equals(contexts.get(name)) || GRANTED.contains(name) || isOfApplication(name))) {
                applied.add(name + "=" + value);
            } else {
                ignored.add(name);
            }
        });
        // An application's parameter takes any value, which may be a secret.
        requireAccepted(
                "port",
                applied.stream()
                        .filter(parameter -> parameter.matches("[^.=]+=.*"))
                        .toList());
        ignored.stream()
                .filter(name -> !name.contains(".") && !contexts.containsKey(name))
                .forEach(name -> requireAccepted(name, List.of()));
        if (!ignored.isEmpty()) {
            say.accept("Warning: SPG99 ignores these parameters, because a database's owner cannot set them: "
                    + String.join(", ", ignored) + ".");
        }
        if ("logical".equalsIgnoreCase(parameters.get("wal_level"))) {
            say.accept("For logical replication, run 'spg99 db set demo/NAME --logical-replication on'.");
        }
        if (parameters.containsKey("shared_preload_libraries")) {
            say.accept("To preload libraries, run 'spg99 db set demo/NAME --preload-libraries LIST'.");
        }
        return applied;
    }

    private static Map<String, String> parse(List<String> given) {
        Map<String, String> parameters = new LinkedHashMap<>();
        for (String parameter : given) {
            String[] parts = parameter.split("=", 2);
            String name = parts[0].toLowerCase(Locale.ROOT);
            if (!FORM.matcher(parameter).matches() || parameter.getBytes(StandardCharsets.UTF_8).length > MOST_BYTES) {
                throw new UserError("the parameter '%s' must be NAME=VALUE, in one line of at most %d bytes"
                        .formatted(name, MOST_BYTES));
            }
            ESSENTIAL.forEach((names, instead) -> {
                if (name.matches(names) && !parts[1].isEmpty()) {
                    throw new UserError(
                            "the parameter %s cannot be applied, so remove it: %s".formatted(name, instead));
                }
            });
            parameters.put(name, parts[1]);
        }
        return parameters;
    }

    /** Most parameters of a library need a superuser, but not those of plpgsql, pg_trgm and postgres_fdw. */
    private boolean isOfApplication(String name) {
        String prefix = name.split("\\.", 2)[0];
        return name.contains(".")
                && !prefix.startsWith("spg99")
                && (prefix.matches("plpgsql|pg_trgm|postgres_fdw")
                        || Files.notExists(binaries.libraries().resolve(prefix + ".so")));
    }

    /** Checks the parameters by having PostgreSQL set them and show one. With a wrong value, no database would wake. */
    private void requireAccepted(String shown, List<String> parameters) {
        List<String> arguments = new ArrayList<>(List.of("-C", shown, "-D", "/", "--config-file=/dev/null"));
        parameters.forEach(parameter -> arguments.add("--" + parameter));
        try {
            postgres(arguments);
        } catch (IOException e) {
            throw new UserError("PostgreSQL refuses a parameter: "
                    + String.valueOf(e.getMessage())
                            .replaceFirst("(?s).*FATAL: +", "")
                            .replaceAll("\n.*?(HINT|DETAIL): +", ". ")
                            .strip());
        }
    }

    private String postgres(List<String> arguments) throws IOException {
        List<String> command =
                new ArrayList<>(List.of(binaries.program("postgres").toString()));
        command.addAll(arguments);
        return Programs.run(user, command, PostgresProcess.environment(), "", LIMIT);
    }
}
