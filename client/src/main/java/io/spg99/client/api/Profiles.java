package io.spg99.client.api;

import io.spg99.base.file.DurableFiles;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.io.ShellCaller;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The servers that the user has logged in to. Each is a file in the format of {@code dev.json} that only the user can
 * read.
 */
public record Profiles(Path directory) {

    static final String PERSON = "person";

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_][A-Za-z0-9_.-]{0,99}");
    private static final String ENDING = ".json";

    public static Profiles of(ShellCaller caller) {
        return new Profiles(caller.settings().resolve("profiles"));
    }

    public Path file(String name) {
        if (!NAME.matcher(name).matches()) {
            throw Failure.wrongCall(
                    "'%s' cannot name a profile: use letters, digits, '_', '.' and '-'".formatted(name));
        }
        return directory.resolve(name + ENDING);
    }

    public List<String> names() {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> files = Files.newDirectoryStream(directory, "*" + ENDING)) {
            files.forEach(file -> {
                String name = Objects.requireNonNull(file.getFileName()).toString();
                names.add(name.substring(0, name.length() - ENDING.length()));
            });
        } catch (NoSuchFileException e) {
            return List.of();
        } catch (IOException e) {
            throw Failure.failed("%s cannot be read: %s".formatted(directory, e.getMessage()));
        }
        Collections.sort(names);
        return names;
    }

    public Server get(String name) {
        Path file = file(name);
        if (!Files.exists(file)) {
            if (name.matches("[Ll]\\d")) {
                throw Failure.wrongCall("there is no profile '%s': a profile is a saved login, and --size takes a size"
                        .formatted(name));
            }
            List<String> known = names();
            throw Failure.wrongCall("there is no profile '%s': %s"
                    .formatted(
                            name,
                            known.isEmpty()
                                    ? "'spg99 login URL' creates one"
                                    : "the profiles are " + String.join(", ", known)));
        }
        return Server.read(file);
    }

    /** Returns the server of the only profile, which applies if none is named. */
    Server only() {
        List<String> names = names();
        if (names.size() == 1) {
            return get(names.getFirst());
        }
        throw Failure.wrongCall(
                names.isEmpty()
                        ? "no server is configured: start one with './spg99 dev', save one with 'spg99 login URL',"
                                + " or set SPG99_URL and SPG99_TOKEN"
                        : "several servers are saved, so choose one with --profile or SPG99_PROFILE: "
                                + String.join(", ", names));
    }

    /** @param person present if a sign-in has made the key */
    public void save(String name, Server server, Optional<String> person) throws IOException {
        Path file = file(name);
        DurableFiles.createPrivateDirectory(directory);
        Json json = Json.object().with("api_url", server.url()).with("api_key", server.key());
        person.ifPresent(who -> json.with(PERSON, who));
        server.apiCa().ifPresent(ca -> json.with("api_ca", ca.toString()));
        server.ca().ifPresent(ca -> json.with("gateway_ca", ca.toString()));
        DurableFiles.writeShared(file, (json.pretty() + "\n").getBytes(StandardCharsets.UTF_8), "rw-------");
    }

    public void remove(String name) throws IOException {
        get(name);
        Files.delete(file(name));
    }
}
