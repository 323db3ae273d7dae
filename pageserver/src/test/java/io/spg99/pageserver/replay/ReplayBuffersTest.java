package io.spg99.pageserver.replay;

import static io.spg99.pageserver.replay.ReplayBuffers.LARGE_MB;
import static io.spg99.pageserver.replay.ReplayBuffers.LONG_REPLAY_BYTES;
import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ReplayBuffersTest {

    private final ReplayBuffers buffers = new ReplayBuffers();

    @Test
    void givenSeveralReplays_thenOnlyOneLongOneAtATimeHasLargeBuffers() {
        assertEquals(64, buffers.take(LONG_REPLAY_BYTES - 1, 64).megabytes());

        ReplayBuffers.Grant first = buffers.take(LONG_REPLAY_BYTES, 64);
        assertEquals(LARGE_MB, first.megabytes());
        buffers.take(LONG_REPLAY_BYTES, 64).release().run();
        assertEquals(64, buffers.take(LONG_REPLAY_BYTES, 64).megabytes());

        first.release().run();
        assertEquals(LARGE_MB, buffers.take(LONG_REPLAY_BYTES, 64).megabytes());
    }

    @Test
    void givenAsManyReplaysAsANodeAllows_thenTheirBuffersFitIntoItsReserve() {
        List<ReplayBuffers.Grant> grants = Stream.generate(() -> buffers.take(LONG_REPLAY_BYTES, 64))
                .limit(20)
                .toList();

        assertEquals(
                List.of(LARGE_MB, 64, 64, 64, ReplayBuffers.LEAST_MB),
                grants.stream().limit(5).map(ReplayBuffers.Grant::megabytes).toList());
        assertEquals(
                20 * ReplayBuffers.LEAST_MB + ReplayBuffers.SHARED_MB,
                grants.stream().mapToInt(ReplayBuffers.Grant::megabytes).sum());
        grants.forEach(grant -> grant.release().run());
        assertEquals(LARGE_MB, buffers.take(LONG_REPLAY_BYTES, 64).megabytes());
    }
}
