package io.spg99.server.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigFactory;
import com.typesafe.config.ConfigOrigin;
import com.typesafe.config.ConfigValue;
import com.typesafe.config.ConfigValueType;
import io.spg99.base.input.UserError;
import io.spg99.base.socket.PortRange;
import io.spg99.base.text.Spelling;
import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.source.SourcePolicy;
import io.spg99.control.openid.ProviderSettings;
import io.spg99.control.operation.KeptLimit;
import io.spg99.control.operation.OfferedVersions;
import io.spg99.control.sql.AllowedOrigins;
import io.spg99.gateway.login.AddressRanges;
import io.spg99.lifecycle.database.DeletionPolicy;
import io.spg99.operations.pki.OperatorCertificate;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.settings.DatabaseSetting;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * The file of {@code --config}: settings that replace defaults. All of them are listed in docs/reference/settings.md.
 */
public final class SettingsFile {

    /** The directory of an installed PostgreSQL; empty for the bundled one. */
    public static final String POSTGRES_HOME = "spg99.compute.postgres.home";

    public static final String BIND = "spg99.address.bind";

    public static final String ROLES = "spg99.node.roles";

    private static final String PLAINTEXT = "spg99.gateway.allow-plaintext";

    /**
     * The program decides these settings, and each value says what to do instead. The longest matching path applies.
     */
    static final Map<String, String> DECIDED = Map.of(
            "spg99.gateway.host", "the node's own address is used",
            "spg99.gateway.port", "use --gateway-port",
            "spg99.gateway.tls.server-certificate", "use spg99.tls.certificate",
            "spg99.gateway.tls.server-key", "use spg99.tls.key",
            "spg99.gateway.tls.client-certificate", "the certificates in the data directory are used",
            "spg99.gateway.tls.client-key", "the certificates in the data directory are used",
            "spg99.gateway.tls.backend-ca", "the certificates in the data directory are used",
            "spg99.gateway.tls.backend-name", "the certificates in the data directory are used",
            "spg99.lifecycle.default-idle-timeout", "use --idle-timeout");

    /** The settings of a node's identity begin with these prefixes. */
    private static final List<String> OF_A_NODE = List.of(
            "spg99.node.",
            "spg99.address.",
            "spg99.cluster.",
            "spg99.control.",
            "spg99.status.",
            "spg99.gateway.public",
            "spg99.pageserver.port",
            "spg99.safekeeper.id",
            "spg99.safekeeper.group",
            "spg99.safekeeper.port");

    static final String EXTRA_NAMES = "spg99.tls.extra-names";

    /** One message between nodes carries the certificate with these names. */
    private static final int MOST_EXTRA_NAMES = 400;

    private static final Set<String> ADDRESS_LISTS = Set.of(
            "spg99.gateway.trusted-proxies",
            "spg99.gateway.admin-addresses",
            SourcePolicy.SETTING,
            SourcePolicy.Purpose.FOREIGN_SERVER.setting());

    private static final String IDLE_TIMEOUT = "spg99.lifecycle.default-idle-timeout";

    private static final String COMPUTE_PORTS = "spg99.compute.ports";

    /** A number without a unit means milliseconds, and such a bound would slow every writer. */
    private static final String RECOVERY_BOUND = "spg99.compute.recovery-bound";

    private static final String ACTIONS = "spg99.lifecycle.lifecycle-actions";

    /** A command that has options for these settings refuses them in a file. */
    static final Set<String> OPTIONS = Set.of("spg99.gateway.port", IDLE_TIMEOUT);

    /** A setting has the first of these kinds that fits its default value. */
    private static final List<Kind> KINDS = List.of(
            new Kind("a number", Config::getDouble),
            new Kind("a duration, such as 500ms, 30s or 5m", Config::getDuration),
            new Kind("a size, such as 64MiB", Config::getBytes),
            new Kind("true or false", Config::getBoolean));

    private record Kind(String words, BiFunction<Config, String, ?> reader) {
        boolean fits(Config config, String path) {
            try {
                return reader.apply(config, path) != null;
            } catch (ConfigException e) {
                return false;
            }
        }
    }

    private SettingsFile() {}

    /**
     * Reads the file of a command whose options give the node's identity.
     *
     * @throws UserError naming the line, if something in it would be ignored or misread; see also {@link
     *     EnvironmentVariables}
     */
    public static Config read(Path file) {
        return read(
                file,
                path -> OF_A_NODE.stream().anyMatch(path::startsWith)
                        ? Optional.of("it applies only to a node of a cluster,"
                                + " which runs as 'spg99 node --config FILE' without other options")
                        : Optional.ofNullable(DECIDED.get(path)));
    }

    /** Like {@link #read(Path)}. Without a file, it still checks the environment. */
    public static Config readIfAny(Optional<Path> file) {
        if (file.isPresent()) {
            return read(file.get());
        }
        EnvironmentVariables.check(System.getenv(), ConfigFactory.empty(), () -> "");
        return ConfigFactory.empty();
    }

    /**
     * Reads a file that also has the node's identity.
     *
     * @throws UserError as {@link #read(Path)} does
     */
    public static Config readNode(Path file) {
        Config settings =
                read(file, path -> OPTIONS.contains(path) ? Optional.empty() : Optional.ofNullable(DECIDED.get(path)));
        ObjectStorage.mistake(withDefaults(settings)).ifPresent(mistake -> {
            throw wrong(file, settings, mistake.path(), mistake.why());
        });
        return settings;
    }

    /** Returns true if the file is for {@link #readNode}. */
    public static boolean isOfNode(Path file) {
        return new SettingsSyntax(file).parse().hasPath(ROLES);
    }

    /** @param decided returns why a setting may not be in the file */
    private static Config read(Path file, Function<String, Optional<String>> decided) {
        SettingsSyntax syntax = new SettingsSyntax(file);
        Config settings = syntax.parse();
        EnvironmentVariables.check(System.getenv(), settings, syntax::source);
        Config defaults = withDefaults(ConfigFactory.empty());
        settings.entrySet().stream()
                .sorted(Comparator.comparingInt(
                        entry -> entry.getValue().origin().lineNumber()))
                .forEach(entry -> {
                    String path = entry.getKey();
                    ConfigOrigin origin = entry.getValue().origin();
                    if (path.startsWith("spg99.")) {
                        decided.apply(path)
                                .map(why -> "cannot be set here: " + why)
                                .or(() -> syntax.mistake(entry.getValue()))
                                .ifPresent(why -> {
                                    throw wrong(file, origin, path, why);
                                });
                        if (!path.startsWith(ProviderSettings.PATH + ".")) {
                            check(file, path, entry.getValue(), settings, defaults);
                        }
                    } else if (path.toLowerCase(Locale.ROOT).startsWith("spg99.")) {
                        throw wrong(
                                file,
                                origin,
                                path,
                                "is not a setting; did you mean " + path.toLowerCase(Locale.ROOT) + "?");
                    } else if (defaults.hasPath("spg99." + path) && !settings.hasPath("spg99." + path)) {
                        throw wrong(file, origin, path, "is not a setting; did you mean spg99." + path + "?");
                    }
                });
        checkTls(file, settings, defaults);
        checkProviders(file, settings, defaults);
        try {
            OfferedVersions.defaultIn(settings.withFallback(defaults));
        } catch (IllegalArgumentException e) {
            throw wrong(file, settings, OfferedVersions.SETTING, OfferedVersions.RULE);
        }
        return settings;
    }

    /** All nodes may share one file of settings, but only control nodes have the providers' files. */
    private static void checkProviders(Path file, Config settings, Config defaults) {
        try {
            List<ProviderSettings> providers = ProviderSettings.all(settings.withFallback(defaults));
            if (!settings.hasPath(ROLES) || settings.getAnyRef(ROLES).toString().contains(NodeRole.CONTROL.word())) {
                providers.forEach(ProviderSettings::checkFiles);
            }
        } catch (ProviderSettings.Mistake mistake) {
            throw wrong(file, settings, mistake.path(), mistake.why());
        }
    }

    private static void checkTls(Path file, Config settings, Config defaults) {
        Config all = settings.withFallback(defaults);
        try {
            OperatorCertificate.of(all);
        } catch (IOException e) {
            throw wrong(file, settings, OperatorCertificate.CERTIFICATE, "cannot be used: " + e.getMessage());
        }
        if (!(all.getAnyRef(EXTRA_NAMES) instanceof List<?> names)
                || !names.stream().allMatch(name -> name instanceof String text && PlatformPki.isHost(text))) {
            throw wrong(
                    file,
                    settings,
                    EXTRA_NAMES,
                    "must list DNS names or IP addresses without ports, as in [\"db.example.com\"]");
        }
        if (names.size() > MOST_EXTRA_NAMES) {
            throw wrong(file, settings, EXTRA_NAMES, "must not have more than " + MOST_EXTRA_NAMES + " names");
        }
    }

    private static void check(Path file, String path, ConfigValue value, Config settings, Config defaults) {
        if (!defaults.hasPath(path)) {
            throw wrong(file, value.origin(), path, "is not a setting; did you mean " + nearest(path, defaults) + "?");
        }
        if (path.equals(ACTIONS) && !Set.of("enabled", "disabled").contains(String.valueOf(value.unwrapped()))) {
            throw wrong(file, value.origin(), path, "must be enabled or disabled");
        }
        if (path.equals(COMPUTE_PORTS)
                && PortRange.parse(String.valueOf(value.unwrapped())).isEmpty()) {
            throw wrong(file, value.origin(), path, PortRange.RULE);
        }
        if (path.equals(AllowedOrigins.SETTING)) {
            try {
                var _ = new AllowedOrigins(settings);
            } catch (IllegalArgumentException | ConfigException e) {
                throw wrong(file, value.origin(), path, AllowedOrigins.RULE);
            }
        }
        if (ADDRESS_LISTS.contains(path)) {
            try {
                AddressRanges.parse(settings.getStringList(path));
            } catch (IllegalArgumentException | ConfigException e) {
                throw wrong(
                        file, value.origin(), path, "must list IP addresses or CIDR ranges, as in [\"10.0.0.0/8\"]");
            }
        }
        for (DatabaseSetting setting : DatabaseSetting.ALL) {
            if (path.equals(setting.defaultPath())) {
                if (setting.type()
                        .parse(String.valueOf(value.unwrapped()).strip())
                        .isEmpty()) {
                    throw wrong(
                            file,
                            value.origin(),
                            path,
                            "must be " + setting.type().rule(String.valueOf(value.unwrapped())));
                }
                // The checks below would refuse a word such as "never" in place of a time.
                return;
            }
        }
        if (path.equals(DeletionPolicy.SETTING) || path.equals(KeptLimit.SETTING)) {
            checkKeptData(file, settings.withFallback(defaults));
            return;
        }
        if (defaults.getValue(path).valueType() == ConfigValueType.STRING
                && value.valueType() == ConfigValueType.LIST) {
            throw wrong(file, value.origin(), path, "must be one value, not a list");
        }
        KINDS.stream()
                .filter(kind -> kind.fits(defaults, path))
                .findFirst()
                .filter(kind -> !kind.fits(settings, path))
                .ifPresent(kind -> {
                    throw wrong(file, value.origin(), path, "must be " + kind.words() + ": " + value.unwrapped());
                });
        if (path.equals(RECOVERY_BOUND)
                && !settings.getDuration(path).isZero()
                && settings.getDuration(path).toSeconds() < 1) {
            throw wrong(
                    file,
                    value.origin(),
                    path,
                    "must be 0, or at least 1s and have a unit, as in 30s: " + value.unwrapped());
        }
        CapacitySettings.mistake(settings, path).ifPresent(why -> {
            throw wrong(file, value.origin(), path, why);
        });
    }

    /** These two settings have forms that HOCON lacks, such as "1 month". */
    private static void checkKeptData(Path file, Config all) {
        try {
            DeletionPolicy.configuredPeriod(all);
            KeptLimit.from(all);
        } catch (IllegalArgumentException | ConfigException e) {
            throw new UserError(file + ": " + e.getMessage());
        }
    }

    /** Also takes 1 and 0, which are common in environment variables. */
    public static boolean allowsPlaintext(Config all) {
        return switch (all.getString(PLAINTEXT).strip().toLowerCase(Locale.ROOT)) {
            case "true", "yes", "on", "1" -> true;
            case "false", "no", "off", "0", "" -> false;
            default -> throw new UserError("SPG99_ALLOW_PLAINTEXT must be true or false");
        };
    }

    /** Returns the ports of a compute node's PostgreSQL servers. */
    public static PortRange computePorts(Config all) {
        return PortRange.parse(all.getString(COMPUTE_PORTS))
                .orElseThrow(() -> new UserError(COMPUTE_PORTS + " " + PortRange.RULE));
    }

    /** Returns the user's settings, with the defaults of all that they leave out. */
    public static Config withDefaults(Config settings) {
        return settings.withFallback(ConfigFactory.parseResources("spg99.conf"))
                .withFallback(ConfigFactory.defaultReference())
                .resolve();
    }

    /**
     * Returns the error for a setting whose value has passed this class's checks, and which a caller refuses.
     *
     * @param settings what {@link #readNode} returned
     */
    public static UserError wrong(Path file, Config settings, String path, String why) {
        return settings.hasPath(path)
                ? wrong(file, settings.getValue(path).origin(), path, why)
                : new UserError("--config %s: %s %s".formatted(file, path, why));
    }

    private static UserError wrong(Path file, ConfigOrigin origin, String path, String why) {
        return new UserError("--config %s, line %d: %s %s".formatted(file, origin.lineNumber(), path, why));
    }

    private static String nearest(String path, Config defaults) {
        return defaults.getConfig("spg99").entrySet().stream()
                .map(entry -> "spg99." + entry.getKey())
                .min(Comparator.comparingInt((String known) -> Spelling.distance(path, known))
                        .thenComparing(Comparator.naturalOrder()))
                .orElseThrow();
    }
}
