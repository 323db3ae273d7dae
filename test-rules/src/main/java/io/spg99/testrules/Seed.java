package io.spg99.testrules;

import java.util.Random;

/**
 * The seed of randomised tests. It is fixed, so that a failure is caused by the commit and not by chance.
 * {@code -Dspg99.seed=N} sets another one, and {@code -Dspg99.seed=random} draws one.
 */
public final class Seed {

    /** For jqwik, which needs a constant: {@code @Property(seed = Seed.FIXED)}. */
    public static final String FIXED = "99";

    private Seed() {}

    /** Returns the seed and prints it, so that a run can be repeated. */
    public static long get() {
        String wanted = System.getProperty("spg99.seed", FIXED);
        long seed = wanted.equals("random") ? System.nanoTime() : Long.parseLong(wanted);
        System.out.println("[seed] " + seed);
        return seed;
    }

    public static Random random() {
        return new Random(get());
    }
}
