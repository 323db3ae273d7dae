package io.spg99.server.cli;

import io.spg99.base.input.UserError;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.safekeeper.SafekeeperId;
import picocli.CommandLine.Option;

/** The options of {@code spg99 node --roles safekeeper} that say which Safekeeper the node is. */
final class SafekeeperOptions {

    @Option(
            names = "--safekeeper-id",
            paramLabel = "ID",
            description = "Which of the three Safekeepers it is: sk1, sk2 or sk3.")
    private String safekeeperId = "";

    @Option(
            names = "--safekeeper-group",
            paramLabel = "N",
            description = "The Safekeeper's group (default: ${DEFAULT-VALUE}).")
    private String safekeeperGroup = "1";

    SafekeeperId id() {
        return SafekeeperId.ALL.stream()
                .filter(id -> id.value().equals(safekeeperId))
                .findFirst()
                .orElseThrow(
                        () -> new UserError("--safekeeper-id %s: must be sk1, sk2 or sk3".formatted(safekeeperId)));
    }

    SafekeeperGroup group() {
        return SafekeeperGroup.parse(safekeeperGroup)
                .orElseThrow(() ->
                        new UserError("--safekeeper-group %s: %s".formatted(safekeeperGroup, SafekeeperGroup.RULE)));
    }
}
