package io.spg99.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.actor.WireNames;
import io.spg99.server.node.StatedBounds.Bound;
import io.spg99.server.settings.SettingsFile;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Pekko drops a message that exceeds its frame. A platform in one process cannot show that, so this test does. */
@Slow.Cluster
@Ci
class MessageSizeTest {

    private static final int FRAME_BYTES = 256 << 10;

    /** For Pekko's header, the envelope of sharding, and the hosts in the paths of actors. */
    private static final int HEADER_BYTES = 4096;

    /** Other nodes and the journal know the serializer by this number. */
    private static final int SERIALIZER_ID = 33;

    private static final Config CONFIG = ConfigFactory.parseString("pekko.actor.provider = local")
            .withFallback(SettingsFile.withDefaults(ConfigFactory.empty()))
            .resolve();

    private static Map<String, Bound> bounds;
    private static List<Class<?>> messages;

    @BeforeAll
    static void findMessages() throws Exception {
        List<Class<?>> classes = MessageFields.productClasses();
        bounds = StatedBounds.read(classes);
        messages = MessageFields.sent(classes, bounds, CONFIG);
    }

    @Test
    void everyFieldThatCanGrowHasAStatedBound() {
        List<String> growing = messages.stream()
                .flatMap(type -> MessageFields.growing(type, ""))
                .distinct()
                .toList();

        assertEquals(
                List.of(),
                growing.stream().filter(field -> !bounds.containsKey(field)).toList(),
                "limit these fields in the code, and state their bounds in message-bounds.txt");
        assertEquals(
                List.of(),
                bounds.keySet().stream()
                        .filter(field -> !growing.contains(field))
                        .toList(),
                "no message has these fields of message-bounds.txt");
    }

    @Test
    void theLargestFormOfEveryMessageFitsIntoAFrame_andCanBeRead() throws ReflectiveOperationException {
        assertEquals(FRAME_BYTES, CONFIG.getBytes("pekko.remote.artery.advanced.maximum-frame-size"));
        ActorSystem system = ActorSystem.create("sizes", CONFIG);
        try {
            Serialization serialization = SerializationExtension.get(system);
            LargestMessages largest = new LargestMessages(bounds, Adapter.toTyped(system.deadLetters()));
            Map<String, Integer> tooLarge = new TreeMap<>();
            for (Class<?> type : messages) {
                for (Object message : largest.of(type)) {
                    byte[] sent = serialization.serialize(message).get();
                    String manifest = Serializers.manifestFor(serialization.findSerializerFor(message), message);
                    assertEquals(WireNames.wireName(type.getName()), manifest);
                    assertInstanceOf(
                            type,
                            serialization
                                    .deserialize(sent, SERIALIZER_ID, manifest)
                                    .get());
                    if (sent.length > FRAME_BYTES - HEADER_BYTES) {
                        tooLarge.merge(MessageFields.name(type), sent.length, Math::max);
                    }
                }
            }
            assertEquals(Map.of(), tooLarge);
        } finally {
            system.terminate();
        }
    }
}
