package io.spg99.settings;

import java.util.regex.Pattern;

/**
 * The names of the branches that commands and jobs make for their own work, such as {@code shop_export_1a2b3c4d}. The
 * name is their only mark, so the branches of every release have it.
 */
public final class TemporaryName {

    /** Java and PostgreSQL read this regular expression in the same way. */
    public static final String SUFFIX = "_(diff|export|migration|rehearsal|table)_[0-9a-f]{8}$";

    private static final Pattern NAME = Pattern.compile("(.+)" + SUFFIX);

    /** People end names with a date, as in {@code shop_export_20270109}, and such a branch is not temporary. */
    private static final Pattern DATED = Pattern.compile(".*_\\d{8}");

    /** Leaves room for the suffix in a name of 63 characters. */
    private static final int PREFIX_LENGTH = 40;

    private TemporaryName() {}

    /** @param purpose a word that {@link #SUFFIX} has */
    public static String of(String parent, String purpose, int random) {
        String name = "%s_%s_%08x".formatted(prefix(parent), purpose, random);
        if (!matches(name)) {
            throw new IllegalArgumentException("unknown purpose of a temporary branch: purpose=" + purpose);
        }
        return DATED.matcher(name).matches() ? of(parent, purpose, random | 0xe0000000) : name;
    }

    public static boolean matches(String name) {
        return NAME.matcher(name).matches();
    }

    /** Returns true if {@link #of} can return this name for that parent. */
    public static boolean matches(String name, String parent) {
        var parts = NAME.matcher(name);
        return parts.matches()
                && parts.group(1).equals(prefix(parent))
                && !DATED.matcher(name).matches();
    }

    private static String prefix(String parent) {
        return parent.substring(0, Math.min(parent.length(), PREFIX_LENGTH));
    }
}
