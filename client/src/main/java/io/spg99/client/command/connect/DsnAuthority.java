package io.spg99.client.command.connect;

import io.spg99.base.text.Quoting;
import io.spg99.client.api.Server;
import io.spg99.client.command.Call;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * The CA that a printed connection string names. node-postgres checks the Gateway's certificate even with
 * sslmode=require, so it cannot connect without one.
 *
 * @param file as the program will find it
 * @param isChosen whether the user has named the file, or has asked for none
 * @param isOfPlatform false if the Gateway shows the operator's certificate, which the platform's CA has not signed
 */
record DsnAuthority(Optional<String> file, boolean isChosen, boolean isOfPlatform) {

    static final String OPTION = "--ca-file";

    private static final String NONE = "none";

    /** The image sets this variable, because the applications do not see the files of the container. */
    private static final String VARIABLE = "SPG99_CA_FILE";

    /** @param named the value of {@link #OPTION} */
    static DsnAuthority of(Call call, Dsn dsn, Optional<String> named) {
        boolean isOfPlatform = dsn.serverName().isEmpty();
        Optional<String> chosen = named.or(() -> call.caller().variable(VARIABLE));
        if (chosen.isPresent()) {
            return new DsnAuthority(chosen.filter(file -> !file.equals(NONE)), true, isOfPlatform);
        }
        Optional<Path> local = dsn.ca().filter(file -> isOfPlatform && Files.isReadable(file));
        return new DsnAuthority(
                local.map(file -> file.toAbsolutePath().normalize().toString()), false, isOfPlatform);
    }

    /**
     * Drops a CA that the user has not chosen, for a form that works without the file or is meant for another machine.
     */
    DsnAuthority onlyIfChosen() {
        return isChosen ? this : new DsnAuthority(Optional.empty(), false, isOfPlatform);
    }

    String addTo(String uri) {
        return uri
                + file.map(path -> "&sslrootcert=" + Quoting.url(path).replace("%2F", "/"))
                        .orElse("");
    }

    /**
     * Says what node-postgres needs where the connection string does not work as it is. A script may join both
     * outputs, so it gets the advice only if the string is likely to fail on its own machine.
     */
    Optional<String> advice(Server server, boolean onTerminal) {
        boolean isWanted = onTerminal ? !isChosen || file.isEmpty() : !isChosen && file.isEmpty();
        if (!isOfPlatform || !isWanted) {
            return Optional.empty();
        }
        return Optional.of("%s needs the platform's CA: save %s/v2/ca.crt %s, and add %s FILE to this command."
                .formatted(
                        file.isPresent() ? "On another machine, Node.js" : "Node.js",
                        server.url(),
                        file.isPresent() ? "there" : "on the application's machine",
                        OPTION));
    }
}
