package io.spg99.tests.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.process.Program;
import io.spg99.testrules.Slow;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.Cli.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The state file of {@code spg99 each} after a recovery that has lost a recorded run. */
@Slow.Client
class EachRecoveryIT {

    private final Path directory;

    EachRecoveryIT() throws IOException {
        directory = DevProcess.temporaryDirectory();
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    private Outcome migrate(Cli cli, String... options) throws IOException, InterruptedException {
        return cli.run(Stream.of(
                        List.of("each", cli.name("customer"), "--yes", "--state=" + directory.resolve("v2.jsonl")),
                        List.of(options),
                        List.of("--", "psql", "-c", "CREATE TABLE invoice ()"))
                .flatMap(List::stream)
                .toArray(String[]::new));
    }

    @Test
    void aRunThatARecoveryHasLostIsUnknownWhileItsDatabaseSleeps_andIsRepeatedOnce() throws Exception {
        assumeTrue(Program.succeeds("psql", "--version"), "psql is not installed");
        Path data = directory.resolve("data");
        Path recovered = Files.createDirectory(directory.resolve("recovered"));
        try (DevProcess dev = DevProcess.start(data)) {
            Cli cli = new Cli(dev);
            cli.run("db", "create", cli.name("customer")).good();
            Awaitility.await()
                    .until(() -> cli.show("customer").path("state").asText().equals("stopped"));
            new BucketRecovery(data).backUpKeys();
            BucketRecovery.succeed(new BucketRecovery(data).startCopy(recovered.resolve("objects")));
            migrate(cli).good();
        }
        new BucketRecovery(recovered).recover("--yes");

        try (DevProcess dev = DevProcess.start(recovered)) {
            Cli cli = new Cli(dev);
            Outcome lost = migrate(cli);

            assertEquals(1, lost.exitCode(), lost::toString);
            assertTrue(lost.out().contains("recovered after its run"), lost::toString);
            assertEquals(
                    "Databases: 1 succeeded.\n", migrate(cli, "--retry").good().out());
            assertEquals(
                    "Databases: 1 succeeded (1 earlier).\n",
                    migrate(cli, "--retry").good().out());
        }
    }
}
