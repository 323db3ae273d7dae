package io.spg99.server.node;

import static org.junit.jupiter.api.Assertions.assertAll;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.base.actor.WireNames;
import io.spg99.lifecycle.database.DatabaseState;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.server.settings.SettingsFile;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.jackson.JacksonObjectMapperProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

/** The journal and the nodes of other releases know our classes and their fields only by name. */
@Slow.Cluster
@Ci
class SentNamesTest {

    private static final Config CONFIG = ConfigFactory.parseString("pekko.actor.provider = local")
            .withFallback(SettingsFile.withDefaults(ConfigFactory.empty()))
            .resolve();

    private static ActorSystem system;

    @BeforeAll
    static void start() {
        system = ActorSystem.create("names", CONFIG);
    }

    @AfterAll
    static void stop() {
        system.terminate();
    }

    @Test
    void noStoredOrSentNameChanges() throws Exception {
        List<Class<?>> classes = MessageFields.productClasses();
        Map<String, StatedBounds.Bound> bounds = StatedBounds.read(classes);
        SentNames names =
                new SentNames(JacksonObjectMapperProvider.get(system).getOrCreate("jackson-cbor", Optional.empty()));
        for (Class<?> type : classes) {
            names.addServiceKeys(type);
            if (isStored(type) && !type.isInterface()) {
                // The journal's trigger and the recovery from a bucket do not translate names.
                names.addMessage(type, type.getName());
            }
        }
        for (Class<?> type : MessageFields.sent(classes, bounds, CONFIG)) {
            String manifest = WireNames.wireName(type.getName());
            assertEquals(type.getName(), WireNames.className(manifest), "two classes have this wire name");
            names.addMessage(type, manifest);
        }

        Set<String> now = names.lines();
        List<String> frozen = Files.readAllLines(Path.of("src/test/resources/golden/sent-names.txt")).stream()
                .filter(line -> !line.startsWith("#"))
                .toList();
        Files.write(Path.of("target/sent-names.txt"), now);
        assertAll(
                () -> assertEquals(
                        List.of(),
                        frozen.stream().filter(line -> !now.contains(line)).toList(),
                        "other releases know these names; a class that moves needs a line in wire-names.properties"),
                () -> assertEquals(
                        List.of(),
                        now.stream().filter(line -> !frozen.contains(line)).toList(),
                        "if these only add names, copy them from target/sent-names.txt into golden/sent-names.txt"));
    }

    private static boolean isStored(Class<?> type) {
        return DatabaseEvent.class.isAssignableFrom(type) || DatabaseState.class.isAssignableFrom(type);
    }
}
