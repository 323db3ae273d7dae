package io.spg99.compute.sql;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static io.spg99.testrules.WaitLimits.HANG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.thread.Blocking;
import io.spg99.compute.generation.TestDatabase;
import io.spg99.storage.agent.AgentSession;
import io.spg99.storage.safekeeper.WriterAddress;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Writing the values of sequences while another session still changes the catalog. */
class SequenceWritingTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    @Test
    void givenASequenceThatIsDroppedOrRenamedMeanwhile_whenValuesAreWritten_thenTheOthersAreWritten() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        TestDatabase.Run generation = database.start(2);
        WriterAddress writer = generation.configured().writer();
        try (Connection owner = database.connect(writer);
                Connection agent = AgentSession.open(writer.socket().orElseThrow(), "app", "", HANG)) {
            SequenceValues values = new SequenceValues(agent, Path.of(ask(agent, "SHOW data_directory")));
            run(owner, "CREATE SEQUENCE kept");
            for (String change : List.of(
                    "DROP SEQUENCE brief.s", "ALTER SEQUENCE brief.s RENAME TO t", "DROP SCHEMA brief CASCADE")) {
                run(owner, "DROP SCHEMA IF EXISTS brief CASCADE; CREATE SCHEMA brief; CREATE SEQUENCE brief.s");
                ask(owner, "SELECT nextval('kept')");
                run(owner, "BEGIN; " + change);
                CompletableFuture<?> writing = Blocking.run(task -> new Thread(task).start(), () -> {
                    values.write(() -> {});
                    return values;
                });
                Awaitility.await("the agent waits for the sequence")
                        .pollInSameThread()
                        .until(() -> ask(owner, "SELECT count(*) FROM pg_locks WHERE NOT granted")
                                .equals("1"));
                run(owner, "COMMIT");

                writing.get();

                assertEquals("0", ask(owner, "SELECT log_cnt FROM kept"), change);
            }
        }
        assertTrue(generation.stop().orderly());
    }
}
