package io.spg99.server.dev;

import io.spg99.lifecycle.view.ConnectionLines;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * What {@code dev} prints when it is ready. It leaves out the API key and a password that the user has chosen, because
 * terminals may be logged.
 *
 * @param encryption a sentence that says whether object storage is encrypted
 * @param demo empty if the user has deleted the database, or if its password is unknown
 * @param passwordIsUnknown a recovery has replaced the master key that encrypts the password
 */
record Welcome(
        Path data,
        String encryption,
        DevAddress address,
        String apiUrl,
        String consoleLink,
        String gateway,
        Path ca,
        FirstDatabase first,
        String database,
        Optional<ConnectionLines> demo,
        boolean passwordIsUnknown) {

    /** Testcontainers and other tools wait for this line of PostgreSQL's log. */
    private static final String READY_LINE = "database system is ready to accept connections\n";

    String text() {
        return """

                SPG99 is ready. Everything is in %s
                %s

                  API      %s   (key in dev.json)
                  Console  %s   (logs you in, once)
                  Gateway  %s   (CA: %s)
                  Demo     %s

                %s%sCtrl-C shuts everything down cleanly.""".formatted(
                        data,
                        encryption,
                        apiUrl,
                        consoleLink,
                        gateway,
                        address.isLoopback() ? ca : apiUrl + "/v2/ca.crt",
                        demo.map(this::howToConnect)
                                .orElse(
                                        passwordIsUnknown
                                                ? "has its old password, which cannot be shown; 'spg99 tenant rotate demo' gives it a new one"
                                                : "was deleted; --reset creates it again, but deletes all other data"),
                        address.isLoopback() ? "" : warning(),
                        first.login().isPresent() ? READY_LINE : "");
    }

    private String warning() {
        return """
                Warning: the API listens on %s without TLS, so others on the network can read its keys and passwords.
                If a container's ports are published under other numbers, use those in the addresses above.

                """.formatted(address.bind());
    }

    /** A client beyond this machine or container cannot read the CA's file. */
    private String howToConnect(ConnectionLines local) {
        String password = first.login().isPresent() ? "PASSWORD" : local.password();
        Map<String, String> lines = new ConnectionLines(
                        gateway, local.user(), password, local.ca().filter(file -> address.isLoopback()))
                .of(database);
        String node = Objects.requireNonNull(lines.get("node"));
        return """
                tenant %s, database %s

                  %s

                  %s
                  SQLAlchemy   %s
                  JDBC         %s
                  .NET         %s""".formatted(
                        DevPlatform.TENANT,
                        database,
                        lines.get("psql"),
                        node.equals(lines.get("go"))
                                ? "Node.js, Go  the same URI"
                                : "Go           the same URI\n  Node.js      " + node,
                        lines.get("sqlalchemy"),
                        lines.get("jdbc"),
                        lines.get("dotnet"));
    }
}
