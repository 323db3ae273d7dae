package io.spg99.client.command.access;

import io.spg99.client.api.Api;
import io.spg99.client.api.Profiles;
import io.spg99.client.api.Server;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.command.SignIn;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.TextInput;
import java.io.Console;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** {@code spg99 login}, {@code logout}, {@code profile …}. An API key is never an argument, because all
 * users of the machine can see arguments. */
public final class ProfileCommands {

    private ProfileCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "login",
                                "URL",
                                "Save a server with an API key that you enter, or that you get by signing in.",
                                ProfileCommands::login)
                        .option("--sso", "Sign in as a person: open a link, confirm, and paste the code.")
                        .option("--grant NAME", "The grant to use. Without --sso, sign in with the token of a CI job.")
                        .option("--key-file FILE", "Read the key from a file.")
                        .option("--ca FILE", "The certificate of the platform's CA, to verify the server.")
                        .option("--name NAME", "The name under which to save the server (default: its host).")
                        .examples(
                                "https://db1.example.com:8443 --ca ca.crt --name prod",
                                "https://db1.example.com:8443 --sso"),
                Command.of(
                                "logout",
                                "[NAME]",
                                "Remove a saved server and its key, and revoke the key of a sign-in.",
                                ProfileCommands::remove)
                        .examples("prod"),
                Command.of("profile list", "", "List the saved servers.", ProfileCommands::list)
                        .examples(""),
                Command.of("profile show", "[NAME]", "Show a saved server, without its key.", ProfileCommands::show)
                        .examples("prod"),
                Command.of("profile remove", "NAME", "Remove a saved server and its key.", ProfileCommands::remove)
                        .examples("prod"));
    }

    private static void login(Call call) throws IOException {
        String url = Server.checked(call.argument(0));
        String host = URI.create(url).getHost();
        String name = call.value("--name").or(() -> call.value("--profile")).orElse(host.replaceAll("[\\[\\]:]", ""));
        if (url.startsWith("http://") && !host.matches("localhost|127\\..*|\\[::1]")) {
            call.say("%s is not encrypted: the key can be read on the network".formatted(url));
        }
        Optional<Path> ca = call.value("--ca")
                .map(file ->
                        call.caller().directory().resolve(file).toAbsolutePath().normalize());
        // The CA that signed the API's certificate has also signed the Gateway's.
        Server server = new Server(url, "", ca, ca, "the command line", keyOrigin(call));
        Profiles profiles = Profiles.of(call.caller());
        // An invalid name is refused before a person goes to the browser.
        profiles.file(name);
        Json saved = Json.object().with("name", name).with("url", url);
        Optional<Json> signedIn = signIn(call, server);
        if (signedIn.isPresent()) {
            Json key = signedIn.get();
            profiles.save(name, server.withKey(key.text("api_key"), url), Optional.of(key.text("person")));
            saved.with("person", key.get("person"))
                    .with("grant", key.get("name"))
                    .with("expires_at", key.get("expires_at"));
        } else {
            Server withKey = server.withKey(key(call, url), keyOrigin(call));
            // Check the key before it is saved.
            new Api(withKey, call.command()).get("/v2/tenants?limit=1");
            profiles.save(name, withKey, Optional.empty());
        }
        call.say("Logged in. 'spg99 --profile %s …' uses %s.".formatted(name, url));
        call.printOne(saved);
    }

    /** Returns empty if the user has an API key to enter. */
    private static Optional<Json> signIn(Call call, Server server) throws IOException {
        if (call.has("--key-file")) {
            if (call.has("--sso") || call.has("--grant")) {
                throw Failure.wrongCall("a sign-in needs no API key: leave out --key-file");
            }
            return Optional.empty();
        }
        if (call.has("--sso")) {
            return Optional.of(SignIn.person(call, server));
        }
        return call.value("--grant")
                .or(() -> call.caller().variable(SignIn.GRANT))
                .map(grant -> SignIn.job(call, server, grant));
    }

    private static String keyOrigin(Call call) {
        return call.value("--key-file")
                .map(file -> "--key-file " + file)
                .orElse(call.caller().terminal().isPresent() ? "what you typed" : "standard input");
    }

    private static String key(Call call, String url) throws IOException {
        Optional<String> file = call.value("--key-file");
        Optional<Console> terminal = call.caller().terminal();
        String text;
        if (file.isEmpty() && terminal.isPresent()) {
            char[] typed = terminal.get().readPassword("API key for %s: ", url);
            text = typed == null ? "" : new String(typed);
        } else {
            byte[] bytes = TextInput.bytes(call.caller(), "--key-file", file.orElse("-"));
            try {
                text = TextInput.decode(bytes);
            } catch (Failure e) {
                throw e.about(keyOrigin(call));
            }
        }
        String key = Server.key(text, keyOrigin(call));
        if (key.isEmpty()) {
            throw Failure.wrongCall("no API key: write it to standard input, or name a file with --key-file");
        }
        return key;
    }

    private static void list(Call call) {
        Profiles profiles = Profiles.of(call.caller());
        List<Json> rows = profiles.names().stream()
                .map(name -> described(name, profiles.get(name)))
                .toList();
        call.printList(rows, "PROFILE=name", "URL=url");
        if (rows.isEmpty()) {
            call.say("No server is saved. 'spg99 login URL' saves one.");
        }
    }

    private static Json described(String name, Server server) {
        return Json.object().with("name", name).with("url", server.url()).with("file", server.origin());
    }

    /** Shows the named profile, or the server that a command without {@code --profile} would use now. */
    private static void show(Call call) {
        Optional<String> name = call.optionalArgument(0).or(() -> call.value("--profile"));
        Server server = Server.choose(call.caller(), name);
        call.printOne(described(name.orElse("-"), server));
    }

    private static void remove(Call call) throws IOException {
        Profiles profiles = Profiles.of(call.caller());
        String name = call.optionalArgument(0).or(() -> call.value("--profile")).orElseGet(() -> onlyName(profiles));
        Server server = profiles.get(name);
        String outcome = server.hasKeyOfSignIn()
                ? revoke(new Api(server, call.command()))
                : "The key itself stays valid until you run 'spg99 key revoke'.";
        profiles.remove(name);
        call.printOne(described(name, server));
        call.say("Removed. " + outcome);
    }

    /** The profile is removed also while its server is down, because the key expires by itself. */
    private static String revoke(Api api) {
        String path = "/v2/keys/current";
        try {
            Api.Answer answer = api.send("DELETE", path, "");
            if (!answer.good() && !answer.isError("Unauthorized")) {
                throw api.failure(path, answer);
            }
            return "The key and its SQL logins have ended.";
        } catch (Failure e) {
            return "The key could not be revoked, and stays valid until it expires: " + e.getMessage();
        }
    }

    private static String onlyName(Profiles profiles) {
        List<String> names = profiles.names();
        if (names.size() != 1) {
            throw Failure.wrongCall(
                    names.isEmpty()
                            ? "no server is saved"
                            : "several servers are saved, so name one: " + String.join(", ", names));
        }
        return names.getFirst();
    }
}
