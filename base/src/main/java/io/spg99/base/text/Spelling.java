package io.spg99.base.text;

import java.util.Comparator;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;

/** Finds the command, option or setting that a mistyped word was meant to be. */
public final class Spelling {

    /** No command or option is this long, and the comparison takes quadratic time and memory. */
    private static final int MAX_LENGTH = 40;

    private Spelling() {}

    /** Returns the known word that is nearest to {@code typed}, or nothing if none is near. */
    public static Optional<String> nearest(String typed, Stream<String> known) {
        String word = bare(typed);
        if (word.length() > MAX_LENGTH) {
            return Optional.empty();
        }
        int tolerance = word.length() < 2 ? 0 : word.length() < 5 ? 1 : 2;
        return known.filter(name -> distance(word, bare(name)) <= tolerance
                        || (word.length() > 2 && bare(name).startsWith(word)))
                .min(Comparator.comparingInt(name -> distance(word, bare(name))));
    }

    private static String bare(String word) {
        return word.replaceFirst("^-+", "").toLowerCase(Locale.ROOT);
    }

    /** Counts insertions, deletions, substitutions and swaps of two adjacent letters. */
    public static int distance(String one, String other) {
        int[][] edits = new int[one.length() + 1][other.length() + 1];
        for (int i = 0; i <= one.length(); i++) {
            for (int j = 0; j <= other.length(); j++) {
                if (i == 0 || j == 0) {
                    edits[i][j] = i + j;
                    continue;
                }
                int substituted = edits[i - 1][j - 1] + (one.charAt(i - 1) == other.charAt(j - 1) ? 0 : 1);
                edits[i][j] = Math.min(substituted, Math.min(edits[i - 1][j], edits[i][j - 1]) + 1);
                if (i > 1
                        && j > 1
                        && one.charAt(i - 1) == other.charAt(j - 2)
                        && one.charAt(i - 2) == other.charAt(j - 1)) {
                    edits[i][j] = Math.min(edits[i][j], edits[i - 2][j - 2] + 1);
                }
            }
        }
        return edits[one.length()][other.length()];
    }
}
