package io.spg99.client.database;

import io.spg99.client.io.Json;
import java.util.ArrayList;
import java.util.List;

/** Describes what a restore, a reset or a branch has brought back beside the data. */
public final class BroughtBackText {

    public static final String FIELD = "brought_back";

    private BroughtBackText() {}

    /** Returns one sentence for each kind of thing that the database's field names. */
    public static List<String> sentences(Json database) {
        Json back = database.get(FIELD);
        List<String> sentences = new ArrayList<>();
        add(sentences, back.get("logins"), "These roles had been dropped or locked, and can log in again: %s.");
        add(sentences, back.get("passwords"), "These roles have the password of that moment: %s.");
        add(
                sentences,
                back.get("locked"),
                "These roles were dropped or locked after that moment, and cannot log in: %s. To let one in, run"
                        + " ALTER ROLE with LOGIN and a new PASSWORD.");
        add(
                sentences,
                back.get("prepared_transactions"),
                "These transactions are prepared again, and hold their locks until COMMIT PREPARED or"
                        + " ROLLBACK PREPARED: %s.");
        if (back.number("omitted_names") > 0) {
            sentences.add("%s more names are not listed: look at pg_roles and pg_prepared_xacts."
                    .formatted(back.text("omitted_names")));
        }
        return sentences;
    }

    private static void add(List<String> sentences, Json names, String sentence) {
        if (!names.items().isEmpty()) {
            sentences.add(sentence.formatted(names.text()));
        }
    }
}
