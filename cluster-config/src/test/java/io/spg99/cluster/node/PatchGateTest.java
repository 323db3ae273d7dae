package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class PatchGateTest {

    private final ActorTestKit kit = ActorTestKit.create();
    private final PatchConsent gate = new PatchConsent(kit.system());

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void givenAControlNode_thenTheGateOpensOnlyWithItsConsent_andStaysOpen() {
        assertFalse(gate.getAsBoolean(), "there is no control node");
        AtomicInteger questions = new AtomicInteger();
        AtomicReference<CompletionStage<Boolean>> answer =
                new AtomicReference<>(CompletableFuture.completedStage(false));
        kit.spawn(PatchGate.serve(PatchGate.KEY, () -> {
            questions.incrementAndGet();
            return Objects.requireNonNull(answer.get());
        }));
        Awaitility.await("a refusal").until(() -> gate.getAsBoolean() || questions.get() > 0);
        assertFalse(gate.getAsBoolean());

        answer.set(CompletableFuture.failedStage(new IOException("an older node is a member")));
        assertFalse(gate.getAsBoolean());

        answer.set(CompletableFuture.completedStage(true));
        Awaitility.await("the consent").until(gate::getAsBoolean);
        answer.set(CompletableFuture.completedStage(false));
        assertTrue(gate.getAsBoolean());
    }
}
