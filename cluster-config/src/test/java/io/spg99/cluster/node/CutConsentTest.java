package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.junit.jupiter.api.Test;

class CutConsentTest {

    private final List<ServiceKey<PatchGate.Request>> asked = new ArrayList<>();
    private final Queue<Runnable> paused = new ArrayDeque<>();
    private boolean upgraded = true;
    private CompletionStage<Boolean> answer = CompletableFuture.completedStage(false);
    private final CutConsent consent = new CutConsent(
            () -> upgraded,
            gate -> {
                asked.add(gate);
                return answer;
            },
            paused::add);

    @Test
    void givenAnOlderMember_thenNothingIsCut() {
        upgraded = false;

        assertFalse(consent.isGiven(true));
        assertEquals(List.of(), asked);
    }

    @Test
    void anOrdinaryCutWaitsForTheCatalog_whichIsAskedOnlyAfterAPause() {
        assertFalse(consent.isGiven(false));
        answer = CompletableFuture.completedStage(true);
        assertFalse(consent.isGiven(false));

        paused.remove().run();

        assertTrue(consent.isGiven(false));
        assertTrue(consent.isGiven(false));
        assertEquals(List.of(PatchGate.CUTS, PatchGate.CUTS), asked);
    }

    @Test
    void anUrgentCutNeedsNoCatalog_andIsRecordedWhenThatReturns() {
        answer = CompletableFuture.failedStage(new IOException("the catalog is away"));
        assertTrue(consent.isGiven(true));

        answer = CompletableFuture.completedStage(true);
        paused.remove().run();

        assertEquals(List.of(PatchGate.URGENT_CUTS, PatchGate.URGENT_CUTS), asked);
        assertTrue(paused.isEmpty());
    }
}
