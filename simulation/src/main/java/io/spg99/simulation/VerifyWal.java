package io.spg99.simulation;

import picocli.CommandLine.Command;

/** {@code ./spg99 verify wal}. */
@Command(
        name = "wal",
        footer = {"spg99 verify wal --seeds 1000", "spg99 verify wal --from 1287 --seeds 1 --trace"},
        description =
                "Simulates Safekeepers, writers and owners under the WAL rules W1 to W6, one seed after the other.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class VerifyWal extends VerifySeeds {

    VerifyWal() {
        super(Seeds.WAL);
    }
}
