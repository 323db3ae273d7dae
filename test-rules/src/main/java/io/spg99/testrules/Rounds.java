package io.spg99.testrules;

/** How much a test tries: a little in every build, and everything with {@code -Plong}. */
public final class Rounds {

    private static final boolean LONG = Boolean.getBoolean("spg99.long");

    private Rounds() {}

    public static int of(int brief, int all) {
        return LONG ? all : brief;
    }

    public static boolean all() {
        return LONG;
    }
}
