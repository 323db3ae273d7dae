package io.spg99.client;

import java.util.Set;

/** Tells the two sorts of entries in the API's field {@code losses} apart. */
final class Losses {

    /** The kinds of objects that an upgrade or a change of build affects without losing any data. */
    private static final Set<String> AFFECTED = Set.of(
            "published_table",
            "stored_words",
            "partition_bounds",
            "generated_column",
            "invalid_index",
            "extension",
            "rebuilt_index");

    private Losses() {}

    static boolean onlyAffects(Json loss) {
        return AFFECTED.contains(loss.text("kind"));
    }
}
