package io.spg99.server.journal;

import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.sql.PatientDataSource;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import org.apache.pekko.actor.AbstractActor;
import org.apache.pekko.actor.ActorRef;
import org.apache.pekko.actor.ActorSystem;
import org.apache.pekko.actor.Props;
import org.apache.pekko.persistence.AtomicWrite;
import org.apache.pekko.persistence.DeleteMessagesSuccess;
import org.apache.pekko.persistence.JournalProtocol;
import org.apache.pekko.persistence.Persistence;
import org.apache.pekko.persistence.PersistentRepr;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import scala.jdk.javaapi.CollectionConverters;

/** Pekko's journal on a PostgreSQL that dies and comes back. */
@Slow.Cluster
class PatientJournalTest {

    private static TestJournal postgres;
    private static ActorSystem system;
    private static ActorRef journal;

    /** What an actor is told of its writes. */
    private static final BlockingQueue<Object> ANSWERS = new ArrayBlockingQueue<>(100);

    private static ActorRef writer;

    private static final class Writer extends AbstractActor {
        @Override
        public Receive createReceive() {
            return receiveBuilder().matchAny(ANSWERS::add).build();
        }
    }

    @BeforeAll
    static void start() throws IOException, SQLException {
        postgres = new TestJournal();
        String database = "pekko-persistence-jdbc.shared-databases.slick.db.";
        Config config = ConfigFactory.parseMap(Map.of(
                        "pekko.actor.provider",
                        "local",
                        database + "properties.url",
                        postgres.url(),
                        database + "user",
                        TestJournal.USER,
                        database + "password",
                        ""))
                .withFallback(ConfigFactory.parseResources("spg99.conf"))
                .withFallback(ConfigFactory.defaultReference())
                .resolve();
        system = ActorSystem.create("journal", config);
        journal = Persistence.get(system).journalFor("jdbc-journal", ConfigFactory.empty());
        writer = system.actorOf(Props.create(Writer.class, Writer::new));
    }

    @AfterAll
    static void stop() throws Exception {
        system.terminate();
        system.getWhenTerminated().toCompletableFuture().get(HANG_SECONDS, TimeUnit.SECONDS);
        postgres.close();
    }

    /** @param life of the actor that writes */
    private static void write(String id, long number, String life) {
        write("event", id, number, life);
    }

    private static void write(Object payload, String id, long number, String life) {
        PersistentRepr event = PersistentRepr.apply(payload, number, id, "", false, ActorRef.noSender(), life);
        journal.tell(
                new JournalProtocol.WriteMessages(
                        CollectionConverters.asScala(List.<org.apache.pekko.persistence.PersistentEnvelope>of(
                                        AtomicWrite.apply(event)))
                                .toList(),
                        writer,
                        1),
                writer);
    }

    private static Object answer() throws InterruptedException {
        Object answer = ANSWERS.poll(HANG_SECONDS, TimeUnit.SECONDS);
        if (answer == null) {
            throw new AssertionError("the journal does not answer");
        }
        return answer;
    }

    private static void assertWritten() throws InterruptedException {
        assertEquals(JournalProtocol.WriteMessagesSuccessful$.MODULE$, answer());
        assertInstanceOf(JournalProtocol.WriteMessageSuccess.class, answer());
    }

    /** As after a connection that was lost between the commit and its answer. */
    @Test
    void givenAnEventThatWasWritten_whenItsWriterRepeatsIt_thenThatIsSuccess() throws Exception {
        write("repeated", 1, "first life");
        assertWritten();
        write("repeated", 1, "first life");
        assertWritten();
    }

    @Test
    void givenAnEventOfAnotherLife_whenItsNumberIsWritten_thenThatFails() throws Exception {
        write("moved", 1, "first life");
        assertWritten();
        write("moved", 1, "second life");
        assertInstanceOf(JournalProtocol.WriteMessagesFailed.class, answer());
        assertInstanceOf(JournalProtocol.WriteMessageFailure.class, answer());
    }

    @Test
    void givenDeletedEvents_whenAnEarlierLifeWritesOneOfTheirNumbers_thenThatFails() throws Exception {
        for (int number = 1; number <= 4; number++) {
            write("trimmed", number, "second life");
            assertWritten();
        }
        journal.tell(new JournalProtocol.DeleteMessagesTo("trimmed", 3, writer), writer);
        assertInstanceOf(DeleteMessagesSuccess.class, answer());

        write("trimmed", 1, "first life");

        assertInstanceOf(JournalProtocol.WriteMessagesFailed.class, answer());
        assertInstanceOf(JournalProtocol.WriteMessageFailure.class, answer());
    }

    @Test
    void givenAPurgedDatabase_whenItsEventsAreRead_thenOnlyTheLastIsLeft() throws Exception {
        int events = 3;
        for (int number = 1; number <= events; number++) {
            write("purged", number, "life");
            assertWritten();
        }
        DatabaseEvent deleted = new DatabaseEvent.DatabaseDeleted(Instant.EPOCH);
        // The second write repeats the first, as after a lost answer.
        for (int attempt = 0; attempt < 2; attempt++) {
            write(deleted, "purged", events + 1, "life");
            assertWritten();
        }

        journal.tell(new JournalProtocol.ReplayMessages(1, Long.MAX_VALUE, Long.MAX_VALUE, "purged", writer), writer);

        assertEquals(
                deleted,
                assertInstanceOf(JournalProtocol.ReplayedMessage.class, answer())
                        .persistent()
                        .payload());
        assertEquals(new JournalProtocol.RecoverySuccess(events + 1), answer());
    }

    /** Without a limit, a backend that hangs would keep its write, and a thread of the journal, for ever. */
    @Test
    void givenAUrlWithoutALimit_thenTheConnectionsHaveOne_andALimitInTheUrlHolds() throws SQLException {
        assertEquals(30_000, limitMillis(postgres.url()));
        assertEquals(300_000, limitMillis(postgres.url() + "&socketTimeout=300"));
    }

    private static int limitMillis(String url) throws SQLException {
        PatientDataSource source = new PatientDataSource();
        source.setUrl(url);
        try (Connection connection = source.getConnection(TestJournal.USER, "")) {
            return connection.getNetworkTimeout();
        }
    }

    @Test
    void givenAServerThatDies_whenSomethingIsWritten_thenItWaitsForItsReturn() throws Exception {
        write("patient", 1, "life");
        assertWritten();
        postgres.kill();
        write("patient", 2, "life");
        postgres.comeBack();
        assertWritten();
    }
}
