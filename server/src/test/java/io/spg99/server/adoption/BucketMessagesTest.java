package io.spg99.server.adoption;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.control.cluster.UnknownTimelines.Leftovers;
import io.spg99.control.cluster.UnknownTimelines.Timeline;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.HistoryServiceCommand;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.safekeeper.TimelineBase;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.IntStream;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Adapter;
import org.apache.pekko.serialization.Serialization;
import org.apache.pekko.serialization.SerializationExtension;
import org.apache.pekko.serialization.Serializer;
import org.apache.pekko.serialization.Serializers;
import org.junit.jupiter.api.Test;

/** A platform in one process never serializes the messages of {@link BucketService}, or of a verification. */
class BucketMessagesTest {

    @Test
    void givenEachMessage_whenItGoesToAnotherNode_thenItFitsAndArrivesUnchanged() {
        Config config = ConfigFactory.defaultReference();
        long limit = config.getBytes("pekko.remote.artery.advanced.maximum-frame-size");
        ActorSystem system = ActorSystem.create("adoption", config);
        try {
            Serialization serialization = SerializationExtension.get(system);
            List<Object> messages = new ArrayList<>(messages(Adapter.toTyped(system.deadLetters())));
            messages.addAll(ofVerification(Adapter.toTyped(system.deadLetters())));
            for (Object message : messages) {
                Serializer serializer = serialization.findSerializerFor(message);
                byte[] sent = serialization.serialize(message).get();

                Object received = serialization
                        .deserialize(sent, serializer.identifier(), Serializers.manifestFor(serializer, message))
                        .get();

                assertTrue(sent.length < limit, message.getClass().getName());
                // A base has an array, so equals cannot compare it.
                assertArrayEquals(
                        sent,
                        serialization.serialize(received).get(),
                        message.getClass().getName());
            }
        } finally {
            system.terminate();
        }
    }

    /** The report has the longest names that PostgreSQL allows, and more of everything than it keeps. */
    private static List<Object> ofVerification(ActorRef<HistoryAnswer> replyTo) {
        TimelineBase base = new TimelineBase(new TimelineId("a".repeat(32)), 7, 4 << 20, Lsn.ZERO, new byte[] {1, 2});
        Inspection inspection = new Inspection(
                Inspection.Mode.REPAIR,
                new TimelineOwner("db1", "acme", "shop"),
                List.of(new StoredTimeline("image", base, Lsn.parse("0/500000"), Lsn.ZERO)));
        Damage repaired = Damage.of("k".repeat(150), Damage.Kind.RUN_TABLES, "p".repeat(200), Damage.Effect.DATA)
                .withFiles(Collections.nCopies(1000, "base/4294967295/4294967295_fsm.1000"))
                .withRemedy("r".repeat(100_000));
        Damage left = repaired.withRelations(Collections.nCopies(1000, "materialized view " + "n".repeat(131)));
        IntegrityReport report =
                IntegrityReport.of(1, 1, Collections.nCopies(1000, left), Collections.nCopies(1000, repaired));
        return List.of(new HistoryServiceCommand.Inspect(inspection, replyTo), new HistoryAnswer.Inspected(report));
    }

    private static List<Object> messages(ActorRef<BucketService.Answer> replyTo) {
        List<TimelineId> ids = IntStream.range(0, BucketService.MOST_IDS)
                .mapToObj(number -> UUID.nameUUIDFromBytes(new byte[] {(byte) (number >> 8), (byte) number}))
                .map(bits -> new TimelineId(bits.toString().replace("-", "")))
                .toList();
        TimelineId id = ids.getFirst();
        LocatedMoment source = new LocatedMoment(
                id.value(),
                id.value(),
                new StoredBase(id.value(), "image", 7, 4 << 20, Lsn.parse("0/400000"), new byte[] {1, 2}),
                Lsn.parse("0/500000"),
                Optional.empty(),
                Optional.of(Instant.EPOCH));
        TimelineOwner owner = new TimelineOwner("db1", "acme", "shop");
        return List.of(
                new BucketService.ListIds("", replyTo),
                new BucketService.Describe(List.of(id), replyTo),
                new BucketService.Delete(id, replyTo),
                new BucketService.Listed(ids, true),
                new BucketService.Described(List.of(
                        new Timeline(id, Optional.of(owner), 1, Optional.of(source), Optional.empty()),
                        new Timeline(id, Optional.empty(), 1, Optional.empty(), Optional.of("damaged")))),
                new BucketService.Deleted(),
                new BucketService.FindLeft(List.of(id), replyTo),
                new BucketService.Left(new Leftovers(1, List.of(owner), Optional.of(Instant.EPOCH))),
                new BucketService.Refusal("shared"),
                new BucketService.Failed("away"));
    }
}
