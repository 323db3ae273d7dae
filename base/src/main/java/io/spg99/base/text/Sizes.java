package io.spg99.base.text;

import java.util.List;
import java.util.Locale;

/** Prints numbers of bytes for people. */
public final class Sizes {

    private static final List<String> UNITS = List.of("B", "kB", "MB", "GB", "TB", "PB");

    private Sizes() {}

    /** Returns a rounded size such as {@code 12.5 MB}. A kB has 1000 bytes. */
    public static String format(double bytes) {
        double number = bytes;
        int unit = 0;
        while (number >= 1000 && unit < UNITS.size() - 1) {
            number /= 1000;
            unit++;
        }
        return String.format(Locale.ROOT, unit == 0 || number >= 100 ? "%.0f %s" : "%.1f %s", number, UNITS.get(unit));
    }
}
