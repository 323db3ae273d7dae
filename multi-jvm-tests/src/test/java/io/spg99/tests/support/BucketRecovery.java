package io.spg99.tests.support;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;

/** Runs {@code spg99 backup keys} and {@code spg99 recover} on a {@code dev} platform, whose keys go beside it. */
public record BucketRecovery(Path data, Map<String, String> environment, List<String> wrapper) {

    public BucketRecovery(Path data, Map<String, String> environment) {
        this(data, environment, List.of());
    }

    public BucketRecovery(Path data) {
        this(data, Map.of());
    }

    private Path keys() {
        return data.resolveSibling("platform.keys");
    }

    private Path passphrase() {
        return data.resolveSibling("passphrase");
    }

    private Process start(List<String> command, String... options) throws IOException {
        List<String> words = new ArrayList<>(command);
        words.addAll(List.of("--passphrase-file", passphrase().toString()));
        return startOnData(words, options);
    }

    private Process startOnData(List<String> command, String... options) throws IOException {
        List<String> words = new ArrayList<>(command);
        words.addAll(List.of("--data", data.toString()));
        words.addAll(List.of(options));
        return JavaProcess.start(wrapper, environment, List.of("-Xmx1g", "-XX:TieredStopAtLevel=1"), words);
    }

    public void backUpKeys() throws IOException, InterruptedException {
        Files.writeString(passphrase(), "correct horse battery staple\n");
        succeed(start(List.of("backup", "keys", keys().toString())));
    }

    public void restoreBucketKeys(Path file) throws IOException, InterruptedException {
        succeed(JavaProcess.start(
                List.of("-Xmx1g"),
                List.of(
                        "bucket-key",
                        "restore",
                        file.toString(),
                        "--keys=" + keys(),
                        "--passphrase-file=" + passphrase())));
    }

    /** Runs the commands that read a platform with an output that is full. The keys must have been saved. */
    public void assertEachFailsWithAFullOutput() throws IOException, InterruptedException {
        BucketRecovery full =
                new BucketRecovery(data, environment, List.of("sh", "-c", "exec \"$@\" >/dev/full", "sh"));
        Path keys = data.resolveSibling("unseen.keys");
        Exit.of(full.start(List.of("backup", "keys", keys.toString()))).assertLostOutput();
        Exit.of(full.startCopy(data.resolveSibling("unseen"), "--wait", "0")).assertLostOutput();
        Exit.of(full.startRecover("--check")).assertLostOutput();
        // This machine may also have a problem for it to report.
        Exit doctor = Exit.of(full.startOnData(List.of("doctor", "--http-port", "0", "--gateway-port", "0")));
        assertEquals(1, doctor.code(), doctor.output());
        assertTrue(doctor.output().contains("spg99: cannot write the output: "), doctor.output());
    }

    public Process startRecover(String... options) throws IOException {
        return start(List.of("recover", "--keys", keys().toString()), options);
    }

    /** Returns the report. */
    public String recoverWithoutKeys(String... options) throws IOException, InterruptedException {
        return succeed(startOnData(List.of("recover"), options));
    }

    public Process startCopy(Path target, String... options) throws IOException {
        return startOnData(List.of("backup", "copy", "--to", target.toString()), options);
    }

    /** Returns the report. */
    public String recover(String... options) throws IOException, InterruptedException {
        return succeed(startRecover(options));
    }

    public static String succeed(Process process) throws IOException, InterruptedException {
        Exit exit = Exit.of(process);
        assertEquals(0, exit.code(), exit.output());
        return exit.output();
    }

    /**
     * Waits until a check reports this database as recoverable, which shows that the bucket has the catalog up to its
     * creation. The name alone does not: a report also names the timelines that the catalog does not know.
     */
    public String awaitCheck(String database, String... options) {
        Pattern row = Pattern.compile("(?m)^" + database + " .* ok$");
        String[] check = Stream.concat(Stream.of("--check"), Stream.of(options)).toArray(String[]::new);
        return Awaitility.await("a report with " + database)
                .atMost(WaitLimits.HANG)
                .until(() -> recover(check), report -> row.matcher(report).find());
    }

    /** Waits until the bucket has all commits that a stopped or a busy database has acknowledged by now. */
    public static void awaitArchived(DevProcess dev, String tenant, String database) {
        Instant now = Instant.now();
        dev.api()
                .awaitDatabase(
                        tenant,
                        database,
                        WaitLimits.HANG,
                        view -> view.hasNonNull("archived_at")
                                && (view.path("state").asText().equals("stopped")
                                        ? view.path("archived_lsn").equals(view.path("wal_lsn"))
                                                && view.path("archive_lag_seconds")
                                                                .asInt(-1)
                                                        == 0
                                        : Instant.parse(view.path("archived_at").asText())
                                                .isAfter(now)));
    }

    /** Branches a database of the demo tenant, and waits until the branch exists. */
    public static void branch(DevProcess dev, String parent, String name) {
        String json = "{\"name\":\"%s\",\"from\":{\"database\":\"%s\"}}".formatted(name, parent);
        ApiClient.Answer answer = dev.api().post("/v2/tenants/demo/dbs", json);
        assertEquals(201, answer.status(), answer::toString);
        dev.api()
                .awaitDatabase(
                        "demo",
                        name,
                        WaitLimits.HANG,
                        view -> !view.path("state").asText().equals("creating"));
    }

    /** Kills the platform, and deletes everything but its bucket. */
    public void destroy(DevProcess dev) throws IOException {
        dev.kill();
        try (Stream<Path> parts = Files.list(data)) {
            for (Path part : parts.filter(path -> !path.endsWith("objects")).toList()) {
                // PostgreSQL's processes may be writing their last files.
                Awaitility.await()
                        .atMost(WaitLimits.HANG)
                        .ignoreExceptionsInstanceOf(IOException.class)
                        .untilAsserted(() -> FileTree.delete(part));
            }
        }
    }
}
