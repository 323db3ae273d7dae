package io.spg99.gateway.client;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class RecentRequestsTest {

    private static final ClientOrigin CRON = new ClientOrigin("web", "10.0.0.7", "cron");

    private final RecentRequests requests = new RecentRequests();

    private Optional<Long> intervalAfter(long... millis) {
        LongStream.of(millis).forEach(now -> requests.add("db", CRON, now));
        return requests.since("db", 0).getFirst().intervalSeconds();
    }

    @Test
    void givenBurstsOfRequests_thenTheIntervalIsKnownOnceItHasRepeated() {
        assertEquals(Optional.empty(), intervalAfter(1_000, 1_300, 31_000, 31_400));
        assertEquals(Optional.of(30L), intervalAfter(61_200, 61_500));
        assertEquals(List.of(), requests.since("db", 61_500));
    }

    @Test
    void givenRequestsWithoutAPause_thenTheIntervalIsOneSecond() {
        assertEquals(
                Optional.of(1L),
                intervalAfter(LongStream.range(1, 20).map(i -> i * 250).toArray()));
    }

    @Test
    void givenSteadyRequestsWithAPauseNowAndThen_thenTheIntervalIsOneSecond() {
        long[] times = LongStream.iterate(250, now -> now < 43_000, now -> now + 250)
                .filter(now -> now % 14_000 <= 13_000)
                .toArray();
        assertEquals(Optional.of(1L), intervalAfter(times));
    }

    @Test
    void givenTooManyOriginsAndDatabases_thenTheLongestSilentOnesAreForgotten() {
        for (int i = 0; i <= RecentRequests.MAX_ORIGINS; i++) {
            requests.add("db", new ClientOrigin("web", "10.0.0.7", "job " + i), 1 + i);
        }
        assertEquals(RecentRequests.MAX_ORIGINS, requests.since("db", 0).size());
        assertEquals("job 1", requests.since("db", 0).getLast().origin().applicationName());

        for (int i = 0; i < RecentRequests.MAX_DATABASES; i++) {
            requests.add("other " + i, CRON, 100);
        }
        assertEquals(List.of(), requests.since("db", 0));
        assertEquals(1, requests.since("other 0", 0).size());
    }

    @Test
    void givenADatabaseThatNobodyHasUsedForLong_thenOnlyThatOneIsForgotten() {
        requests.add("deleted", CRON, 1_000);
        requests.add("db", CRON, 3_000);

        requests.forgetSilentSince(2_000);

        assertEquals(List.of(), requests.since("deleted", 0));
        assertEquals(1, requests.since("db", 0).size());
    }

    @Test
    void givenANameWithControlCharacters_thenItIsOneLineOfText() {
        ClientOrigin origin = new ClientOrigin("a\nb", "::1", "\033[2J\"\u202e" + "x".repeat(100));

        assertEquals("role \"a?b\" from ::1, application_name \"?[2J\\\"?" + "x".repeat(57) + "\"", origin.describe());
    }
}
