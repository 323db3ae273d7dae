package io.spg99.simulation;

import picocli.CommandLine.Command;

/** {@code ./spg99 verify history}. */
@Command(
        name = "history",
        footer = {"spg99 verify history --seeds 1000", "spg99 verify history --from 1287 --seeds 1 --trace"},
        description = "Simulates snapshots, seals, collectors and deletions under the history rules H1 to H4.",
        mixinStandardHelpOptions = true,
        sortOptions = false)
final class VerifyHistory extends VerifySeeds {

    VerifyHistory() {
        super(Seeds.HISTORY);
    }
}
