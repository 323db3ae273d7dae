package io.spg99.client.io;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ProgressTest {

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0         | 5000       | 10 s
            200000000 | 5000000000 | 200 MB of about 5.0 GB, 20.0 MB/s, about 4 min 0 s left
            200000000 | 100000000  | 200 MB, 20.0 MB/s
            1000      | 1000000    | 1.0 kB of about 1.0 MB, 100 B/s, about 2 h 46 min left
            """)
    void aStepShowsItsRateAndTheTimeLeft(long done, long total, String line) {
        assertEquals(line, Progress.state(done, total, Duration.ofSeconds(10)));
    }
}
