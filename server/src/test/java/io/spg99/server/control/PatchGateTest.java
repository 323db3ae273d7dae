package io.spg99.server.control;

import io.spg99.base.actor.WireNames;
import java.util.List;
import java.util.Set;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.apache.pekko.actor.typed.receptionist.ServiceKey;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class PatchGateTest {

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    @Test
    void givenAStorageNodeOfThePreviousRelease_whenItAsksUnderAnyOfItsKeys_thenItMayGoOn() {
        kit.spawn(PatchGate.create());
        TestProbe<Receptionist.Listing> listings = kit.createTestProbe();
        TestProbe<PatchGate.Answer> answers = kit.createTestProbe();

        for (String name : List.of("spg99-patch-gate", "spg99-cut-gate", "spg99-urgent-cut-gate")) {
            ServiceKey<PatchGate.Request> key = WireNames.serviceKey(PatchGate.Request.class, name);
            Set<ActorRef<PatchGate.Request>> gates = Awaitility.await(name)
                    .until(
                            () -> {
                                kit.system().receptionist().tell(Receptionist.find(key, listings.getRef()));
                                return listings.receiveMessage().getServiceInstances(key);
                            },
                            found -> !found.isEmpty());
            gates.forEach(gate -> gate.tell(new PatchGate.Request(answers.getRef())));
            answers.expectMessage(new PatchGate.Answer(true));
        }
    }
}
