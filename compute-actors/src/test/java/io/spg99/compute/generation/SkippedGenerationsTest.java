package io.spg99.compute.generation;

import static io.spg99.compute.testing.TestClients.ask;
import static io.spg99.compute.testing.TestClients.run;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.WalFiles;
import io.spg99.storage.safekeeper.WriterAddress;
import io.spg99.testrules.AlsoOnPostgres18;
import io.spg99.testrules.Slow;
import java.nio.file.Files;
import java.sql.Connection;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** After skipped numbers, PostgreSQL's recovery target is a generation that never ran and has no WAL file. */
@Slow.Control
@AlsoOnPostgres18
class SkippedGenerationsTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    @Test
    void givenPreparedTransactions_whenTheWalEndsAtOrInsideASegment_thenTheNextWriterCommitsThem() throws Exception {
        TestDatabase database = new TestDatabase(KIT);
        int size = database.base.segmentSize();
        TestDatabase.Run first = database.start(5);
        WriterAddress writer = first.configured().writer();
        try (Connection client = database.connect(writer)) {
            run(client, "CREATE TABLE ledger (n int)");
            run(client, "BEGIN; INSERT INTO ledger VALUES (1); PREPARE TRANSACTION 'one'");
        }
        first.node.queries().switchWalSegment(writer);
        first.stop();
        database.end = database.end.segmentStart(size);
        String discarded = WalFiles.segmentName(5, database.end.segment(size), size);
        database.wal = (spec, recovery, start, pgWal) -> {
            database.safekeepers.getFirst().copyTo(pgWal);
            Files.delete(pgWal.resolve(discarded));
        };

        TestDatabase.Run second = database.start(10);
        try (Connection client = database.connect(second.configured().writer())) {
            run(client, "COMMIT PREPARED 'one'");
            run(client, "BEGIN; INSERT INTO ledger VALUES (2); PREPARE TRANSACTION 'two'");
        }
        second.stop();

        TestDatabase.Run third = database.start(500_000);
        try (Connection client = database.connect(third.configured().writer())) {
            run(client, "COMMIT PREPARED 'two'");
            assertEquals("3", ask(client, "SELECT sum(n) FROM ledger"));
        }
        third.stop();
    }
}
