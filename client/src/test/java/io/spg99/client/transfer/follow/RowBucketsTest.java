package io.spg99.client.transfer.follow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.client.transfer.follow.RowBuckets.Verdict;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RowBucketsTest {

    /** The first buckets are the recent ones, and a wrong bucket of -1 is none. */
    @ParameterizedTest
    @CsvSource(textBlock = """
            # used, recent, wrong, verdict
            0,     0,     -1,    EQUAL
            65536, 0,     -1,    EQUAL
            65536, 0,     7,     DIFFERENT
            65536, 6553,  7,     EQUAL
            65536, 6554,  -1,    UNKNOWN
            65536, 65536, 7,     UNKNOWN
            65536, 65535, 65535, DIFFERENT
            200,   200,   -1,    EQUAL
            201,   201,   -1,    UNKNOWN
            """)
    void aTableIsEqualOnlyIfEnoughOfItWasCompared(int used, int recent, int wrong, Verdict verdict) {
        RowBuckets source = new RowBuckets();
        RowBuckets copy = new RowBuckets();
        for (int i = 0; i < used; i++) {
            source.add(i, i, i < recent && i % 2 == 0);
            copy.add(i, i == wrong ? -i : i, i < recent && i % 2 == 1);
        }

        assertEquals(verdict, source.compare(copy));
        assertEquals(verdict, copy.compare(source));
    }
}
