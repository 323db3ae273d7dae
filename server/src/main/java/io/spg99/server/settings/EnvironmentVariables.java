package io.spg99.server.settings;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.input.UserError;
import io.spg99.base.text.Spelling;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/**
 * Refuses the environment variables that would be ignored. An ignored variable can leave a store unencrypted for good.
 */
public final class EnvironmentVariables {

    private static final String PREFIX = "SPG99_";

    private static final String BUCKET_KEY_FILE = "SPG99_BUCKET_KEY_FILE";

    /**
     * These variables belong to no setting. {@code EnvironmentVariablesTest} finds a name of the project that is
     * missing here.
     */
    private static final Set<String> OF_PROGRAMS = Set.of(
            // The launcher and the server program.
            "SPG99_CACHE",
            "SPG99_JAVA_HOME",
            "SPG99_JAVA_OPTS",
            "SPG99_LOG_FORMAT",
            "SPG99_PASSPHRASE",
            "SPG99_POSTGRES_BUILDS",
            "SPG99_READTHROUGH",
            "SPG99_SOURCE",
            "SPG99_TRAINING",
            // The client, and the programs that it starts.
            "SPG99_AUDIENCE",
            "SPG99_CA_FILE",
            "SPG99_DATABASE",
            "SPG99_GRANT",
            "SPG99_ID_TOKEN",
            "SPG99_ID_TOKEN_FILE",
            "SPG99_PROFILE",
            "SPG99_REHEARSAL_OF",
            "SPG99_TOKEN",
            "SPG99_URL",
            // The image and the chart.
            "SPG99_HEALTH_FILE",
            "SPG99_IMAGE_BASE",
            "SPG99_IMAGE_BUILDER",
            "SPG99_INDEX",
            "SPG99_ROLES",
            // The libraries that tests preload.
            "SPG99_FAIL_SYNC");

    /**
     * Matches {@code NAME=VALUE} of what Kubernetes sets for a Service, and Docker for a linked container, whose name
     * begins with spg99. A port or a name that a user has set has another kind of value.
     */
    private static final Pattern LINK = Pattern.compile("(?s)SPG99(?:_[^=]+)?_(?:"
            + "SERVICE_(?:HOST|PORT(?:_[^=]+)?)=.*"
            + "|PORT_[0-9]+_(?:TCP|UDP|SCTP)[A-Z_]*=.*"
            + "|PORT=(?:tcp|udp|sctp)://.*"
            + "|NAME=/.*"
            + "|ENV_[^=]+=.*)");

    private static final Pattern SUBSTITUTION = Pattern.compile("\\$\\{\\??(SPG99_\\w+)");

    private EnvironmentVariables() {}

    /**
     * @param own the settings of the user's file
     * @param source returns that file with its substitutions, which may name variables of the user's own
     * @throws UserError if a variable is unknown, or if that of the bucket keys is empty
     */
    static void check(Map<String, String> environment, Config own, Supplier<String> source) {
        Set<String> unknown = new TreeSet<>();
        environment.forEach((name, value) -> {
            if (name.startsWith(PREFIX)
                    && !OF_PROGRAMS.contains(name)
                    && !LINK.matcher(name + "=" + value).matches()) {
                unknown.add(name);
            }
        });
        if (!unknown.isEmpty()) {
            Set<String> known = known();
            unknown.removeAll(known);
            unknown.removeAll(substitutedIn(source.get()));
            if (!unknown.isEmpty()) {
                throw refusal(unknown.iterator().next(), known);
            }
        }
        if (own.hasPath(ObjectStorage.KEY_FILE)) {
            requireNotEmptied(own, ObjectStorage.KEY_FILE, BUCKET_KEY_FILE);
        } else if (environment.containsKey(BUCKET_KEY_FILE)
                && environment.get(BUCKET_KEY_FILE).isBlank()) {
            throw emptied(ObjectStorage.KEY_FILE, BUCKET_KEY_FILE);
        }
    }

    /**
     * A script leaves a variable empty if it has failed to find the value.
     *
     * @param path a setting that names a file of bucket keys
     * @param variable the usual one for that setting
     * @throws UserError if the value is that of an empty variable
     */
    public static void requireNotEmptied(Config settings, String path, String variable) {
        String environment = ConfigFactory.systemEnvironment().origin().description();
        if (settings.getValue(path).unwrapped() instanceof String file
                && file.isBlank()
                && settings.getValue(path).origin().description().contains(environment)) {
            throw emptied(path, variable);
        }
    }

    private static UserError emptied(String path, String variable) {
        return new UserError(("%s comes from an empty environment variable, such as %s: name the file of bucket keys"
                        + " in it, or unset it if the objects should be plain")
                .formatted(path, variable));
    }

    /** Returns the variables of our programs and of all settings. */
    static Set<String> known() {
        Set<String> known = new TreeSet<>(OF_PROGRAMS);
        try {
            for (String name : List.of("spg99.conf", "reference.conf")) {
                for (URL file : Collections.list(
                        EnvironmentVariables.class.getClassLoader().getResources(name))) {
                    try (InputStream in = file.openStream()) {
                        known.addAll(substitutedIn(new String(in.readAllBytes(), StandardCharsets.UTF_8)));
                    }
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException("cannot read the default settings", e);
        }
        return known;
    }

    private static List<String> substitutedIn(String source) {
        return SUBSTITUTION
                .matcher(source)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    /** The message does not repeat the value, which may be a secret. */
    private static UserError refusal(String name, Set<String> known) {
        String nearest = Collections.min(known, Comparator.comparingInt(other -> Spelling.distance(name, other)));
        return new UserError(
                "the environment variable %s is unknown; did you mean %s? Otherwise unset it".formatted(name, nearest));
    }
}
