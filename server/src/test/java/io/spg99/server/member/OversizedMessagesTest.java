package io.spg99.server.member;

import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.settings.NodeRole;
import io.spg99.storage.MessageTooLargeException;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.stream.Collectors;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.ActorRefResolver;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.actor.typed.Behavior;
import org.apache.pekko.actor.typed.Props;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.cluster.sharding.typed.ShardingEnvelope;
import org.apache.pekko.japi.function.Function;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** What happens between two members when a message exceeds the frame. */
@Slow.Cluster
class OversizedMessagesTest {

    private static final String LARGE =
            Seed.random().longs(50_000).mapToObj(Long::toHexString).collect(Collectors.joining());

    private static final SafekeeperId SAFEKEEPER = SafekeeperId.ALL.getFirst();
    private static final TimelineId TIMELINE = new TimelineId("a".repeat(32));

    record Question(String text, ActorRef<Object> replyTo) implements NodeMessage {}

    record Answer(String text) implements NodeMessage {}

    @RegisterExtension
    final TestMembers cluster = new TestMembers(ConfigFactory.parseString("""
            pekko.cluster.failure-detector.acceptable-heartbeat-pause = 5m
            pekko.coordinated-shutdown.run-by-actor-system-terminate = off
            pekko.coordinated-shutdown.terminate-actor-system = off
            """));

    private static Behavior<Question> answer(Question question) {
        question.replyTo()
                .tell(
                        switch (question.text()) {
                            case "large" -> new Answer(LARGE);
                            case "safekeeper" ->
                                new SafekeeperReply.Restored(
                                        SAFEKEEPER, TIMELINE, new WalSource(SAFEKEEPER, LARGE, 1, null));
                            default -> new Answer(question.text());
                        });
        return Behaviors.same();
    }

    private record Caller(ActorSystem<?> system, ActorRef<Object> remote) {
        Object ask(Function<ActorRef<Object>, Object> question) {
            return AskPattern.ask(remote, question, HANG, system.scheduler())
                    .toCompletableFuture()
                    .join();
        }

        void assertTooLarge(String type, Function<ActorRef<Object>, Object> question) {
            Throwable failure = assertThrows(CompletionException.class, () -> ask(question));
            assertEquals(
                    "OversizedMessagesTest." + type,
                    assertInstanceOf(MessageTooLargeException.class, failure.getCause())
                            .type());
        }
    }

    private static List<String> faults(ActorSystem<?> system) {
        return OversizedMessages.of(system).faults("db").stream()
                .map(fault -> fault.kind().word() + " " + fault.subject())
                .toList();
    }

    @Test
    void givenATooLargeRequestOrAnswer_thenTheRequestFailsWithItsNameAndItsSenderHasAFault() {
        ActorSystem<Void> client = cluster.joinAs("db1", NodeRole.CONTROL);
        ActorSystem<Void> server = cluster.joinAs("db2", NodeRole.COMPUTE);
        ActorRef<Question> service =
                server.systemActorOf(Behaviors.receiveMessage(OversizedMessagesTest::answer), "service", Props.empty());
        Caller caller = new Caller(
                client,
                ActorRefResolver.get(client)
                        .resolveActorRef(ActorRefResolver.get(server).toSerializationFormat(service)));

        caller.assertTooLarge("Question", replyTo -> new Question(LARGE, replyTo));
        caller.assertTooLarge("Question", replyTo -> new ShardingEnvelope<>("database", new Question(LARGE, replyTo)));
        caller.assertTooLarge("Answer", replyTo -> new Question("large", replyTo));
        assertEquals(
                new SafekeeperReply.Failed(
                        SAFEKEEPER,
                        TIMELINE,
                        "the message SafekeeperReply.Restored is too large to be sent to another node",
                        true),
                caller.ask(replyTo -> new Question("safekeeper", replyTo)));

        assertEquals(new Answer("small"), caller.ask(replyTo -> new Question("small", replyTo)));
        assertEquals(List.of("message OversizedMessagesTest.Question"), faults(client));
        assertEquals(
                List.of("message OversizedMessagesTest.Answer", "message SafekeeperReply.Restored"), faults(server));

        TimelineBase base = new TimelineBase(TIMELINE, 1, 1, Lsn.ZERO, LARGE.getBytes(StandardCharsets.US_ASCII));
        Object refusal = caller.ask(replyTo -> new SafekeeperCommand.Create(base, replyTo.narrow()));
        assertTrue(assertInstanceOf(SafekeeperReply.Failed.class, refusal).tooLarge());
    }
}
