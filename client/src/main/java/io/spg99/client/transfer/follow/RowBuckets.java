package io.spg99.client.transfer.follow;

import java.util.BitSet;

/** The rows of a table in one snapshot, as sums of their hashes in {@link #COUNT} buckets. */
final class RowBuckets {

    static final int COUNT = 1 << 16;

    /** A comparison must cover this share of the buckets that have rows. */
    private static final int LEAST_PERCENT = 90;

    /** The hundred rows of a table of counters may all be recent in every attempt. Each occupies two buckets. */
    private static final int FEW = 200;

    enum Verdict {
        EQUAL,
        DIFFERENT,
        /** No difference was found, but recent rows have hidden too much of the table. */
        UNKNOWN
    }

    private final long[] sums = new long[COUNT];
    private final BitSet used = new BitSet();
    private final BitSet recent = new BitSet();

    /** @param hasRecentRow whether the other side may differ in this bucket for good reason */
    void add(int bucket, long sum, boolean hasRecentRow) {
        sums[bucket] += sum;
        used.set(bucket);
        if (hasRecentRow) {
            recent.set(bucket);
        }
    }

    Verdict compare(RowBuckets other) {
        BitSet skipped = union(recent, other.recent);
        BitSet compared = union(used, other.used);
        int all = compared.cardinality();
        compared.andNot(skipped);
        if (compared.stream().anyMatch(i -> sums[i] != other.sums[i] || used.get(i) != other.used.get(i))) {
            return Verdict.DIFFERENT;
        }
        return skipped.cardinality() <= FEW || compared.cardinality() * 100 >= all * LEAST_PERCENT
                ? Verdict.EQUAL
                : Verdict.UNKNOWN;
    }

    private static BitSet union(BitSet first, BitSet second) {
        BitSet both = (BitSet) first.clone();
        both.or(second);
        return both;
    }
}
