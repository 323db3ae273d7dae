package io.spg99.server.machine;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.server.settings.NodeRole;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class RejoinBackoffTest {

    @Test
    void whoIsExcludedSoonAfterItJoined_waitsLongerEachTime() {
        RejoinBackoff pause = new RejoinBackoff(Set.of(NodeRole.CONTROL, NodeRole.GATEWAY));
        assertEquals(
                List.of(5L, 10L, 20L, 40L, 60L, 60L),
                Stream.generate(() -> pause.after(Duration.ofSeconds(10)).toSeconds())
                        .limit(6)
                        .toList());
        assertEquals(Duration.ZERO, pause.after(Duration.ofHours(1)));
        assertEquals(Duration.ofSeconds(5), pause.after(Duration.ofSeconds(10)));
    }

    @Test
    void aGateway_whoseClientsWait_returnsSooner() {
        assertEquals(Duration.ofSeconds(1), new RejoinBackoff(Set.of(NodeRole.GATEWAY)).after(Duration.ofSeconds(10)));
    }
}
