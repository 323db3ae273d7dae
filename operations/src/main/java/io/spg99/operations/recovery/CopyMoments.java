package io.spg99.operations.recovery;

import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.function.Consumer;

/**
 * The moments before which a copy has every acknowledged commit. They come from the WAL and the journal in the copy,
 * and never from the time of the pass, because the bucket may lag by any amount.
 *
 * @param catalog the time of the catalog's last commit, which is also the moment of each database that sleeps
 * @param databases those that can be recovered
 */
record CopyMoments(Instant catalog, List<Moment> databases) {

    private static final int MOST_LINES = 100;

    record Moment(String database, Instant at) {}

    Instant oldest() {
        return databases.stream()
                .map(Moment::at)
                .filter(catalog::isAfter)
                .min(Comparator.naturalOrder())
                .orElse(catalog);
    }

    /** Prints the oldest databases, and one line for all others. */
    void print(Consumer<String> say) {
        List<Moment> sorted = databases.stream()
                .sorted(Comparator.comparing(Moment::at).thenComparing(Moment::database))
                .toList();
        say.accept("The copy has every commit up to these moments (UTC):");
        say.accept(line(catalog, RecoveryReport.CATALOG));
        sorted.stream().limit(MOST_LINES).forEach(moment -> say.accept(line(moment.at(), moment.database())));
        if (sorted.size() > MOST_LINES) {
            say.accept(line(sorted.get(MOST_LINES).at(), "or later: %d more".formatted(sorted.size() - MOST_LINES)));
        }
    }

    private static String line(Instant at, String name) {
        return "  " + RecoveryReport.format(at) + "  " + name;
    }
}
