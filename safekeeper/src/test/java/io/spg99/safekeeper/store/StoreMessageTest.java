package io.spg99.safekeeper.store;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.StorageMessage;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Safekeepers of two versions work together during an upgrade. */
class StoreMessageTest {

    record HelloWithoutWriters(String store, Seats seats, boolean lacks, boolean asks, ActorRef<StoreMessage> from)
            implements StorageMessage {}

    record HelloWithNumber(
            String store, Seats seats, boolean lacks, boolean asks, int writers, ActorRef<StoreMessage> from)
            implements StorageMessage {}

    @AutoClose("shutdownTestKit")
    private final ActorTestKit actors = ActorTestKit.create();

    private final Serialization wire = SerializationExtension.get(actors.system());

    private <T> T readAs(Class<T> shape, Object message) {
        return wire.deserialize(wire.serialize(message).get(), shape).get();
    }

    @Test
    void givenAStoreThatSaysNothingOfWriters_thenEachUnderstandsTheOther() {
        ActorRef<StoreMessage> from = actors.<StoreMessage>createTestProbe().ref();
        HelloWithoutWriters earlier = new HelloWithoutWriters("0123abcd", Seats.NONE, true, false, from);

        assertEquals(
                earlier,
                readAs(
                        HelloWithoutWriters.class,
                        new StoreMessage.Hello("0123abcd", Seats.NONE, true, false, Optional.of(7), from)));
        assertEquals(
                new StoreMessage.Hello("0123abcd", Seats.NONE, true, false, Optional.empty(), from),
                readAs(StoreMessage.Hello.class, earlier));
    }

    @Test
    void givenAStoreThatAlwaysHasANumberOfWriters_thenEachUnderstandsTheOther() {
        ActorRef<StoreMessage> from = actors.<StoreMessage>createTestProbe().ref();
        HelloWithNumber earlier = new HelloWithNumber("0123abcd", Seats.NONE, true, false, 7, from);
        StoreMessage.Hello ours = new StoreMessage.Hello("0123abcd", Seats.NONE, true, false, Optional.of(7), from);

        assertEquals(earlier, readAs(HelloWithNumber.class, ours));
        assertEquals(ours, readAs(StoreMessage.Hello.class, earlier));
    }
}
