package io.spg99.client.api;

import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import io.spg99.client.io.TextInput;
import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/**
 * The server that a command calls. No earlier command sets a "current" server. It is named by an option or the
 * environment, or it is the {@code dev} platform of this directory, or the only saved profile.
 *
 * @param url without a trailing slash
 * @param key empty if none is known; public routes work without one
 * @param ca the Gateway's CA certificate, if it is on this machine
 * @param apiCa the API's CA certificate, if the system does not trust it
 * @param origin where the address was read, for messages
 * @param keyOrigin where the key was read, for messages
 */
public record Server(String url, String key, Optional<Path> ca, Optional<Path> apiCa, String origin, String keyOrigin) {

    private static final Path DEV_FILE = Path.of(".spg99", "dev.json");

    /** The default data directory of a node. */
    private static final String NODE_DATA = "/var/lib/spg99";

    private static final String TOKEN = "SPG99_TOKEN";

    /** Real keys are far shorter than this limit. */
    private static final int MAX_KEY_LENGTH = 4096;

    public static Server choose(ShellCaller caller, Optional<String> profile) {
        if (profile.isPresent()) {
            return Profiles.of(caller).get(profile.get());
        }
        Optional<String> url = caller.variable("SPG99_URL");
        Optional<String> named = caller.variable("SPG99_PROFILE");
        if (url.isPresent() && named.isPresent()) {
            throw Failure.wrongCall("SPG99_URL and SPG99_PROFILE both name a server: unset one of them");
        }
        Server server = url.map(address ->
                        new Server(checked(address), "", Optional.empty(), Optional.empty(), "SPG99_URL", TOKEN))
                .or(() -> named.map(name -> Profiles.of(caller).get(name)))
                .or(() -> dev(caller.directory()))
                .or(() -> node(caller))
                .orElseGet(() -> onlyProfile(caller));
        return caller.variable(TOKEN).map(token -> server.withKey(token, TOKEN)).orElse(server);
    }

    /** Returns the server that runs on this data directory. */
    public static Server ofData(Path data) {
        return read(data.resolve("dev.json"));
    }

    /** Returns the secret of the node that wrote this server's {@code dev.json}, if this user can read it. */
    public Optional<String> nodeSecret() {
        if (!origin.endsWith("dev.json")) {
            return Optional.empty();
        }
        try {
            return Optional.of(
                    Files.readString(Path.of(origin).resolveSibling("secrets").resolve("node.secret"))
                            .strip());
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns true if the key is that of a profile which a sign-in has saved. */
    public boolean hasKeyOfSignIn() {
        try {
            return keyOrigin.equals(origin)
                    && origin.endsWith(".json")
                    && Json.parse(Files.readString(Path.of(origin))).has(Profiles.PERSON);
        } catch (IOException | Failure e) {
            return false;
        }
    }

    /** @param from where the key was read, for messages */
    public Server withKey(String token, String from) {
        return new Server(url, key(token, from), ca, apiCa, origin, from);
    }

    /**
     * Returns an API key without what surrounds it when it is copied.
     *
     * @throws Failure if it cannot be a key; the message does not repeat it
     */
    public static String key(String text, String keyOrigin) {
        String key = TextInput.unquoted(text).replaceFirst("^Bearer +", "");
        if (!key.matches("[!-~]{0,%d}".formatted(MAX_KEY_LENGTH))) {
            throw Failure.wrongCall("%s does not contain an API key: a key is one word".formatted(keyOrigin));
        }
        return key;
    }

    /** Reads the file that {@code spg99 dev} wrote in this directory or in a parent. */
    private static Optional<Server> dev(Path directory) {
        for (Path at = directory.toAbsolutePath().normalize(); at != null; at = at.getParent()) {
            Path file = at.resolve(DEV_FILE);
            if (Files.exists(file)) {
                requireOwn(file);
                return Optional.of(read(file));
            }
        }
        return Optional.empty();
    }

    /**
     * Reads the file of this machine's control node. Its owner is not checked, because only root can place it there.
     */
    private static Optional<Server> node(ShellCaller caller) {
        return Optional.of(nodeData(caller).resolve("dev.json"))
                .filter(Files::isReadable)
                .map(Server::read);
    }

    private static Path nodeData(ShellCaller caller) {
        return Path.of(caller.variable("SPG99_NODE_DATA").orElse(NODE_DATA));
    }

    /** On the machine of a node, the advice to start {@code dev} would be wrong. */
    private static Server onlyProfile(ShellCaller caller) {
        Profiles profiles = Profiles.of(caller);
        if (profiles.names().isEmpty() && Files.exists(nodeData(caller).resolve("spg99.json"))) {
            throw Failure.wrongCall(
                    ("the node in %s is still starting, lacks the role control, or belongs to another user:"
                                    + " wait, use sudo, or save a server with 'spg99 login URL'")
                            .formatted(nodeData(caller)));
        }
        return profiles.only();
    }

    /** In a shared directory such as /tmp, another user could plant a file that sends our passwords to their server. */
    private static void requireOwn(Path file) {
        Path self = Path.of("/proc/self");
        try {
            if (Files.exists(self) && !Files.getOwner(self).equals(Files.getOwner(file))) {
                throw Failure.failed("%s belongs to %s, not to you: to use it anyway, set SPG99_URL and SPG99_TOKEN"
                        .formatted(file, Files.getOwner(file).getName()));
            }
        } catch (IOException e) {
            throw Failure.failed("%s cannot be read: %s".formatted(file, e.getMessage()));
        }
    }

    /** Reads {@code dev.json}, or a profile, which has the same form. */
    static Server read(Path file) {
        Json json;
        try {
            json = Json.parse(TextInput.decode(TextInput.bytes(file)));
        } catch (IOException | Failure e) {
            throw Failure.failed("%s cannot be read: %s".formatted(file, e.getMessage()));
        }
        if (json.text("api_url").isEmpty()) {
            throw Failure.failed("%s lacks the server's address (api_url)".formatted(file));
        }
        return new Server(
                checked(json.text("api_url")),
                key(json.text("api_key"), "api_key of " + file),
                path(json, "gateway_ca"),
                path(json, "api_ca"),
                file.toString(),
                file.toString());
    }

    private static Optional<Path> path(Json json, String field) {
        return Optional.of(json.text(field)).filter(path -> !path.isEmpty()).map(Path::of);
    }

    /** Checks and completes an address that a user has typed. */
    public static String checked(String address) {
        String text = TextInput.unquoted(address);
        if (!text.contains("://")) {
            boolean here = text.matches("(localhost|127\\.[0-9.]+|\\[::1])(:.*)?");
            text = (here ? "http://" : "https://") + text;
        }
        URI uri;
        try {
            uri = new URI(text);
        } catch (URISyntaxException e) {
            throw Failure.wrongCall("'%s' is not a valid address: %s".formatted(address, e.getReason()));
        }
        if (uri.getRawUserInfo() != null) {
            throw Failure.wrongCall(
                    "the address must not contain a user or a password: 'spg99 login' prompts for the API key");
        }
        if (uri.getHost() == null
                || !List.of("http", "https").contains(uri.getScheme())
                || uri.getRawQuery() != null
                || uri.getRawFragment() != null) {
            throw Failure.wrongCall(
                    "'%s' is not a valid address: use the form https://spg99.example.com".formatted(address));
        }
        return text.replaceAll("/+$", "");
    }
}
