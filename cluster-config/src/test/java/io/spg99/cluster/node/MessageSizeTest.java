package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.cluster.node.StatedBounds.Bound;
import io.spg99.cluster.node.StatedBounds.Kind;
import io.spg99.testing.rules.Ci;
import io.spg99.testing.rules.Slow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** Pekko drops a message that exceeds its frame. A platform in one process cannot show that, so this test does. */
@Slow.Cluster
@Ci
class MessageSizeTest {

    private static final int FRAME_BYTES = 256 << 10;

    /** For Pekko's header, the envelope of sharding, and the hosts in the paths of actors. */
    private static final int HEADER_BYTES = 4096;

    private static final Config CONFIG = ConfigFactory.parseString("pekko.actor.provider = local")
            .withFallback(SettingsFile.withDefaults(ConfigFactory.empty()))
            .resolve();

    private static Map<String, Bound> bounds;
    private static List<Class<?>> messages;

    @BeforeAll
    static void findMessages() throws Exception {
        List<Class<?>> classes = MessageFields.productClasses();
        bounds = StatedBounds.read(classes);
        Set<String> bindings =
                CONFIG.getObject("pekko.actor.serialization-bindings").keySet();
        List<Class<?>> markers = classes.stream()
                .filter(type -> bindings.contains(type.getName()))
                .toList();
        List<Class<?>> local = new ArrayList<>();
        for (Class<?> type : classes) {
            if (bounds.remove(MessageFields.name(type), new Bound(Kind.LOCAL, 0, Integer.MAX_VALUE))) {
                local.add(type);
            }
        }
        messages = classes.stream()
                .filter(type -> !type.isInterface() && extendsAny(type, markers) && !extendsAny(type, local))
                .toList();
    }

    private static boolean extendsAny(Class<?> type, List<Class<?>> parents) {
        return parents.stream().anyMatch(parent -> parent.isAssignableFrom(type));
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
                    assertInstanceOf(type, serialization.deserialize(sent, type).get());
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
