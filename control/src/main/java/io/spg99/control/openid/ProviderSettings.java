package io.spg99.control.openid;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigException;
import com.typesafe.config.ConfigObject;
import io.spg99.lifecycle.model.ObjectName;
import io.spg99.settings.IdentifyingClaims;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * One OpenID provider in the settings of a control node. It serves either people or CI jobs, so that a token which was
 * made for the Console is never accepted from a job.
 *
 * @param audience what the claim {@code aud} must have: the client ID for people, or the platform's own name for CI
 * @param keysFile the provider's public keys, if it does not publish them to everybody
 * @param identifying a grant needs one of these claims
 */
public record ProviderSettings(
        String name,
        String issuer,
        boolean isForPeople,
        String audience,
        Optional<Path> secretFile,
        List<String> scopes,
        Optional<Path> caFile,
        Optional<Path> keysFile,
        IdentifyingClaims identifying) {

    public static final String PATH = "spg99.sign-in.providers";

    private static final String ISSUER = "issuer";
    private static final String CLIENT_ID = "client-id";
    private static final String SECRET_FILE = "client-secret-file";
    private static final String SCOPES = "scopes";
    private static final String AUDIENCE = "audience";
    private static final String CA_FILE = "ca-file";
    private static final String KEYS_FILE = "keys-file";
    private static final String IDENTIFYING = "identifying-claims";

    private static final List<String> FIELDS =
            List.of(ISSUER, CLIENT_ID, SECRET_FILE, SCOPES, AUDIENCE, CA_FILE, KEYS_FILE, IDENTIFYING);

    /** The message follows the setting's path. It never repeats a value, which could be a misplaced secret. */
    public static final class Mistake extends IllegalArgumentException {

        private final String path;
        private final String why;

        private Mistake(String path, String why) {
            super(path + " " + why);
            this.path = path;
            this.why = why;
        }

        public String path() {
            return path;
        }

        public String why() {
            return why;
        }
    }

    /** Returns how long a key lasts if its grant names no time. */
    public Duration usualKeyLifetime() {
        return Duration.ofHours(isForPeople ? 8 : 1);
    }

    /**
     * Reads all providers, by name. It opens none of their files, because every node may have the same settings.
     *
     * @throws Mistake for the first setting that is wrong
     */
    public static List<ProviderSettings> all(Config root) {
        if (!(root.getValue(PATH) instanceof ConfigObject providers)) {
            throw new Mistake(PATH, "must have a block for each provider, as in company { issuer = \"…\" }");
        }
        List<ProviderSettings> all = new TreeMap<>(providers)
                .keySet().stream().map(name -> read(name, providers)).toList();
        for (ProviderSettings jobs : all) {
            if (!jobs.isForPeople()
                    && all.stream()
                            .anyMatch(other ->
                                    other.isForPeople() && other.audience().equals(jobs.audience()))) {
                throw jobs.mistake(AUDIENCE, "must not be a client-id: use the platform's URL");
            }
        }
        return all;
    }

    private static ProviderSettings read(String name, ConfigObject providers) {
        if (!ObjectName.isValid(name) || name.contains("$")) {
            throw new Mistake(
                    PATH, "has an invalid name: use up to 63 letters, digits, _ and -, starting with a letter");
        }
        String path = PATH + "." + name;
        if (!(providers.get(name) instanceof ConfigObject block)) {
            throw new Mistake(
                    path, "must be a block with the settings of one provider, as in company { issuer = \"…\" }");
        }
        for (String field : block.keySet()) {
            if (!FIELDS.contains(field)) {
                throw new Mistake(
                        path, "has the unknown setting " + field + ": a provider has " + String.join(", ", FIELDS));
            }
        }
        return read(name, new Block(path, block.toConfig()));
    }

    private static ProviderSettings read(String name, Block block) {
        String issuer = block.text(ISSUER)
                .filter(ProviderSettings::isIssuer)
                .orElseThrow(() -> block.mistake(
                        ISSUER, "must be the provider's https URL, in double quotes; http works only on loopback"));
        Optional<String> client = block.text(CLIENT_ID);
        Optional<String> audience = block.text(AUDIENCE);
        if (client.isPresent() == audience.isPresent()) {
            throw new Mistake(
                    block.path(),
                    "needs either client-id, for people, or audience, for CI; for both, add two providers");
        }
        for (String field : List.of(SECRET_FILE, SCOPES)) {
            if (client.isEmpty() && block.config().hasPath(field)) {
                throw block.mistake(field, "applies only to a provider with " + CLIENT_ID);
            }
        }
        return new ProviderSettings(
                name,
                issuer,
                client.isPresent(),
                client.or(() -> audience).orElseThrow(),
                block.text(SECRET_FILE).map(Path::of),
                block.scopes(),
                block.text(CA_FILE).map(Path::of),
                block.text(KEYS_FILE).map(Path::of),
                identifying(block, issuer, client.isPresent()));
    }

    private static IdentifyingClaims identifying(Block block, String issuer, boolean isForPeople) {
        Optional<IdentifyingClaims> shared = Issuers.ofShared(issuer, isForPeople);
        if (!block.config().hasPath(IDENTIFYING)) {
            return shared.orElse(Issuers.ofUnknown(isForPeople));
        }
        if (shared.isPresent()) {
            throw block.mistake(IDENTIFYING, "cannot be set for this issuer, which all its customers share");
        }
        List<String> names = block.words(IDENTIFYING, "").toList();
        if (names.isEmpty()) {
            throw block.mistake(IDENTIFYING, "must name at least one claim");
        }
        return new IdentifyingClaims(names);
    }

    /** Returns what a grant's claims must have, in words that follow them as the subject. */
    public String ruleOfClaims() {
        return identifying.rule()
                + (Issuers.ofShared(issuer, isForPeople).isPresent()
                        ? ""
                        : "; the provider's setting " + IDENTIFYING + " replaces this list");
    }

    private record Block(String path, Config config) {

        Optional<String> text(String field) {
            try {
                return config.hasPath(field)
                        ? Optional.of(config.getString(field).strip()).filter(text -> !text.isEmpty())
                        : Optional.empty();
            } catch (ConfigException.WrongType e) {
                throw mistake(field, "must be one value");
            }
        }

        List<String> scopes() {
            return Stream.concat(Stream.of("openid"), words(SCOPES, "email profile"))
                    .distinct()
                    .toList();
        }

        /** Reads a list, or one text with spaces as providers show it. */
        Stream<String> words(String field, String otherwise) {
            Object given = config.hasPath(field) ? config.getAnyRef(field) : otherwise;
            Stream<?> items = given instanceof List<?> list ? list.stream() : Stream.of(given);
            return items.flatMap(item -> Stream.of(String.valueOf(item).split("[,\\s]+", -1)))
                    .filter(word -> !word.isEmpty());
        }

        Mistake mistake(String field, String why) {
            return new Mistake(path + "." + field, why);
        }
    }

    private static boolean isIssuer(String text) {
        try {
            URI url = new URI(text);
            return isEncrypted(url) && url.getRawQuery() == null && url.getRawUserInfo() == null;
        } catch (URISyntaxException e) {
            return false;
        }
    }

    /** Returns true if nobody on a network can read or change a request to this URL. */
    static boolean isEncrypted(URI url) {
        return url.getHost() != null
                && url.getRawFragment() == null
                && ("https".equals(url.getScheme())
                        || ("http".equals(url.getScheme())
                                && url.getHost().matches("localhost|127(\\.\\d{1,3}){3}|\\[::1]")));
    }

    /**
     * Checks the provider's files on a control node. Blocks.
     *
     * @throws Mistake if one cannot be used
     */
    public void checkFiles() {
        checkReadable(SECRET_FILE, secretFile);
        checkReadable(KEYS_FILE, keysFile);
        checkReadable(CA_FILE, caFile);
        if (caFile.isPresent()) {
            try {
                ProviderHttp.trusting(caFile.get());
            } catch (IOException e) {
                throw mistake(CA_FILE, "must name a file with certificates in PEM");
            }
        }
    }

    private void checkReadable(String field, Optional<Path> file) {
        if (file.filter(path -> !Files.isReadable(path) || Files.isDirectory(path))
                .isPresent()) {
            throw mistake(field, "must name a file that this user can read");
        }
    }

    private Mistake mistake(String field, String why) {
        return new Mistake(PATH + "." + name + "." + field, why);
    }
}
