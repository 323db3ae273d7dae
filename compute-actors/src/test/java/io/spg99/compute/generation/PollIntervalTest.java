package io.spg99.compute.generation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.time.Duration;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class PollIntervalTest {

    private final PollInterval pollInterval = new PollInterval();

    private List<Duration> looks(long... cpuMillis) {
        return LongStream.of(cpuMillis)
                .mapToObj(used -> pollInterval.afterSample(Duration.ofMillis(used)))
                .toList();
    }

    @Test
    void aServerThatWorks_isLookedAtOften_andSeldomAfterThreeLooksWithoutWork() {
        Duration often = Duration.ofSeconds(1);
        Duration seldom = Duration.ofSeconds(10);
        assertEquals(List.of(often, often), looks(20, 40));
        assertEquals(List.of(often, often, seldom, seldom), looks(40, 50, 50, 60));
        assertEquals(List.of(often), looks(80));
    }

    @Test
    void aServerThatIsWanted_isLookedAtOftenForSomeTime() {
        looks(10, 10, 10, 10);
        assertEquals(Duration.ofSeconds(1), pollInterval.reset());
        assertEquals(List.of(Duration.ofSeconds(1), Duration.ofSeconds(1)), looks(10, 10));
        assertEquals(List.of(Duration.ofSeconds(10)), looks(10));
    }
}
