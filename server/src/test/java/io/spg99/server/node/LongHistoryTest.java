package io.spg99.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.server.settings.SettingsFile;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.junit.jupiter.api.Test;

/** Beside a node of format 11, no lineage is cut, so each start of a database makes it longer. */
@Slow.Cluster
class LongHistoryTest {

    private static final int STARTS = 20_000;

    @Test
    void givenADatabaseThatWasStartedOften_whenItsHistoryIsSent_thenItFitsIntoAMessage() {
        Random random = new Random(1);
        List<WalHistory.Term> terms = new ArrayList<>();
        Lsn begin = new Lsn(0x2000000);
        for (int generation = 1; generation <= STARTS; generation++) {
            terms.add(new WalHistory.Term(generation, begin));
            begin = begin.plus(8L * random.nextInt(500, 5000));
        }
        SafekeeperId id = SafekeeperId.ALL.getFirst();
        SafekeeperReply promised = new SafekeeperReply.Promised(
                id,
                new TimelineId("0123456789abcdef0123456789abcdef"),
                STARTS + 1,
                STARTS,
                new WalHistory(terms),
                begin,
                begin,
                new WalSource(id, "10.0.0.1", 6500, null),
                SafekeeperId.ALL);
        Config config = ConfigFactory.parseString("pekko.actor.provider = local")
                .withFallback(SettingsFile.withDefaults(ConfigFactory.empty()))
                .resolve();
        ActorSystem system = ActorSystem.create("history", config);
        try {
            Serialization serialization = SerializationExtension.get(system);

            byte[] message = serialization.serialize(promised).get();

            assertTrue(
                    message.length < config.getBytes("pekko.remote.artery.advanced.maximum-frame-size"),
                    () -> "bytes=" + message.length);
            assertEquals(
                    promised,
                    serialization.deserialize(message, promised.getClass()).get());
        } finally {
            system.terminate();
        }
    }

    /** What format 11 has of a lineage. */
    record OlderHistory(List<WalHistory.Term> terms) {
        OlderHistory {
            terms = List.copyOf(terms);
        }
    }

    @Test
    void anOlderNodeReadsAWholeLineage_butFailsOnACutOne() throws IOException {
        ObjectMapper json = new ObjectMapper().disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES);
        WalHistory whole = WalHistory.of(1, new Lsn(8)).append(2, new Lsn(16));
        String cut = json.writeValueAsString(whole.fromGeneration(2));

        assertEquals(json.writeValueAsString(new OlderHistory(whole.terms())), json.writeValueAsString(whole));
        assertEquals(whole.fromGeneration(2), json.readValue(cut, WalHistory.class));
        assertThrows(IOException.class, () -> json.readValue(cut, OlderHistory.class));
    }
}
