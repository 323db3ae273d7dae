package io.spg99.storage.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.testrules.Seed;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ReceptionistPageserversTest {

    private static final int TIMELINES = 6000;

    /** More than six standard deviations. */
    private static final double TOLERANCE = 0.04;

    @ParameterizedTest
    @ValueSource(strings = {"10.0.0.%d", "db%d", "db%d.internal", "spg99-pageserver-%d.spg99-pageserver"})
    void givenNumberedMachines_whenOneIsAdded_thenAllHaveEqualShares(String host) {
        Random random = Seed.random();
        List<String> servers = IntStream.rangeClosed(1, 8)
                .mapToObj(number -> "pekko://spg99@" + host.formatted(number) + ":17355/system/pageserver")
                .toList();
        List<TimelineId> timelines = IntStream.range(0, TIMELINES)
                .mapToObj(i -> new TimelineId("%016x%016x".formatted(random.nextLong(), random.nextLong())))
                .toList();

        for (int count = 2; count <= servers.size(); count++) {
            int[] owned = new int[count];
            for (TimelineId timeline : timelines) {
                owned[servers.indexOf(owner(servers.subList(0, count), timeline))]++;
            }
            for (int one : owned) {
                assertEquals(1.0 / count, (double) one / TIMELINES, TOLERANCE, Arrays.toString(owned));
            }
        }
    }

    private static String owner(List<String> servers, TimelineId timeline) {
        return servers.stream()
                .max(Comparator.comparingLong(server -> ReceptionistPageservers.rank(server, timeline)))
                .orElseThrow();
    }
}
