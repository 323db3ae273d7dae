package io.spg99.settings;

import java.util.Locale;

/** Writes a number with its noun, for the messages of the server and the client. */
public final class Plural {

    private Plural() {}

    /** Returns "1 row" or "1,200 rows". The plural of {@code noun} must end with an added s. */
    public static String of(long count, String noun) {
        return String.format(Locale.ROOT, "%,d %s%s", count, noun, count == 1 ? "" : "s");
    }
}
