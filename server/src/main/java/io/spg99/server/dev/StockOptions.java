package io.spg99.server.dev;

import io.spg99.base.input.UserError;
import io.spg99.settings.SortOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Holds the options of the postgres image that {@code dev} accepts, apart from the {@link FirstDatabase}.
 *
 * @param parameters those of {@code postgres -c}, each as {@code NAME=VALUE}
 * @param sockets the directory for a Unix socket that asks for no password
 */
public record StockOptions(Map<String, String> environment, List<String> parameters, Optional<Path> sockets) {

    /** The postgres image sorts by en_US.utf8. It always has a password, so only a start with one replaces it. */
    private static final String STOCK_LOCALE = "en-US";

    /** With each of these methods, a client gets in by its password. */
    private static final String BY_PASSWORD = "scram-sha-256|md5|password";

    /** An option of initdb and its value, or else a stray word. */
    private static final Pattern OPTION = Pattern.compile("(--[\\w-]+|-\\w|\\S+)(?:[=\\s]*([^-\\s]\\S*))?");

    /**
     * Checks the variables that only a first start reads.
     *
     * @return the locale of new databases
     * @throws UserError if the data or the access would not be what they ask for
     */
    Optional<String> checkFirstStart(Consumer<String> say) {
        if (!asksForPasswords()) {
            throw new UserError(
                    "POSTGRES_HOST_AUTH_METHOD=%s is not supported: remove it, and give the clients POSTGRES_PASSWORD"
                            .formatted(variable("POSTGRES_HOST_AUTH_METHOD")));
        }
        if (!variable("POSTGRES_INITDB_WALDIR").isEmpty()) {
            say.accept("Warning: SPG99 ignores POSTGRES_INITDB_WALDIR, and keeps the WAL with its other data.");
        }
        Map<String, String> locales = new HashMap<>();
        List<String> ignored = new ArrayList<>();
        Matcher option = OPTION.matcher(variable("POSTGRES_INITDB_ARGS").replaceAll("['\"]", ""));
        while (option.find()) {
            String name = option.group(1);
            String value = Optional.ofNullable(option.group(2)).orElse("");
            switch (name) {
                case "-E", "--encoding" ->
                    require(value.matches("(?i)utf-?8|unicode"), name, "every database has UTF8");
                case "-A", "--auth", "--auth-host" ->
                    require(value.matches(BY_PASSWORD), name, "clients need their password");
                case "--auth-local" -> require(value.equals("trust"), name, "the socket asks for no password");
                case "-U", "--username", "--pwfile" -> require(false, name, "use POSTGRES_USER and POSTGRES_PASSWORD");
                case "--icu-rules" -> require(false, name, "use CREATE COLLATION");
                case "--icu-locale", "--builtin-locale", "--lc-collate", "--locale" -> {
                    Optional<String> locale = new SortOrder().parse(value);
                    require(locale.isPresent(), name, "it must be " + new SortOrder().rule());
                    locales.put(name, locale.orElseThrow());
                }
                case "--no-locale" -> locales.put("--locale", SortOrder.CODE_POINTS);
                default -> ignored.add(name.split("=", 2)[0]);
            }
            if (name.matches("-A|--auth")) {
                say.accept("Warning: " + name + " applies only to TCP. The socket asks for no password.");
            }
        }
        if (!ignored.isEmpty()) {
            say.accept("Warning: SPG99 ignores these options of POSTGRES_INITDB_ARGS: " + String.join(", ", ignored)
                    + ".");
        }
        require(
                locales.isEmpty() || !variable("POSTGRES_PASSWORD").isEmpty(),
                "the locale",
                "it needs POSTGRES_PASSWORD");
        return Stream.of("--icu-locale", "--builtin-locale", "--lc-collate", "--locale")
                .flatMap(name -> Stream.ofNullable(locales.get(name)))
                .findFirst()
                .or(() -> variable("POSTGRES_PASSWORD").isEmpty() ? Optional.empty() : Optional.of(STOCK_LOCALE));
    }

    /** A volume must still open with the variables that an older release has ignored. */
    void checkLaterStart(Consumer<String> say) {
        if (!asksForPasswords()) {
            say.accept("Warning: SPG99 ignores POSTGRES_HOST_AUTH_METHOD, so clients need their password.");
        }
    }

    private boolean asksForPasswords() {
        return variable("POSTGRES_HOST_AUTH_METHOD").matches("|" + BY_PASSWORD);
    }

    private static void require(boolean holds, String option, String otherwise) {
        if (!holds) {
            throw new UserError("%s of POSTGRES_INITDB_ARGS cannot be applied: %s".formatted(option, otherwise));
        }
    }

    private String variable(String name) {
        return environment.getOrDefault(name, "").strip();
    }

    /** Omits the environment, because it contains a password. */
    @Override
    public String toString() {
        return "StockOptions[sockets=" + sockets + "]";
    }
}
