package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.FarBucket;
import io.spg99.harness.LiveTree;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Jdbc;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Cli;
import io.spg99.tests.support.IdleSleep;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Searches the bucket, its copy and the node's disk for a customer's values, before and after an erasure. */
@Slow.Storage
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ErasureIT {

    private static final String DATABASES = "/v2/tenants/demo/dbs";

    private final String row = mark("row");
    private final String error = mark("error");
    private final String statement = mark("statement");
    private final List<String> marks = List.of(row, error, statement);

    private Path directory;
    private FarBucket bucket;
    private ObjectStore objects;
    private DevProcess dev;
    private Cli cli;

    /** The mark is also a valid name of a column, which the statistics of statements keep. */
    private static String mark(String kind) {
        return kind + "_" + UUID.randomUUID().toString().replace("-", "");
    }

    @BeforeAll
    void start() throws IOException {
        assumeTrue(FarBucket.isInstalled(), "minio is not installed");
        directory = DevProcess.temporaryDirectory();
        bucket = FarBucket.start(directory.resolve("s3"));
        objects = bucket.openDirectly("platform");
        dev = DevProcess.start(directory.resolve("data"), bucket.environment("platform"), "--idle-timeout", "1h");
        cli = new Cli(dev);
    }

    @AfterAll
    void stop() throws IOException {
        if (dev != null) {
            dev.close();
        }
        if (bucket != null) {
            bucket.close();
            FileTree.delete(directory);
        }
    }

    @Test
    void afterAnErasure_onlyThePlacesInTheReceiptHaveAValue() throws Exception {
        createCustomerWithCopies();
        Awaitility.await("the search finds the row in each kind of place")
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> {
                    Map<String, Set<String>> found = search();
                    for (String place : List.of(
                            "bucket/.*/layers/",
                            "bucket/.*/(wal|tail)/",
                            "disk/page-cache/",
                            "disk/safekeeper",
                            "disk/postgres/run/\\.kept/")) {
                        assertTrue(has(found, place, row), place + " " + found);
                    }
                    assertTrue(has(found, "disk/", error) && has(found, "disk/", statement), found::toString);
                });
        copyTheBucket("--wait", "0");
        assertTrue(hasRow(copy()));
        String[] erase = {"db", "delete", "demo/leaver", "--purge", "--with-branches", "--yes", "--wait"};
        try (Connection _ = cli.connect("grandchild")) {
            assertRefused(2, "add --count 4", erase);
            assertRefused(1, "has 4 databases", with(erase, "--count", "3"));
            assertRefused(
                    1,
                    "\"grandchild\" has active connections: close them, or erase with --force",
                    with(erase, "--count", "4"));

            JsonNode receipt = new ObjectMapper()
                    .readTree(cli.run(with(erase, "--count", "4", "--force", "-o", "json"))
                            .good()
                            .out());

            assertReceipt(receipt);
        }
        assertFalse(hasRow(objects), "--wait has ended before the objects were gone");
        assertTrue(hasRow(copy()), "the receipt says that the copy keeps the data");
        copyTheBucket("--keep-deleted", "0");
        assertFalse(hasRow(copy()), copy().list("").toString());
        String system = objects.listDirectories("system/").getFirst();
        Awaitility.await("the node has deleted its files")
                .atMost(WaitLimits.HANG)
                .untilAsserted(() -> {
                    Map<String, Set<String>> found = search();
                    found.entrySet()
                            .removeIf(place -> isOfSystemDatabase(place.getKey(), system)
                                    && !place.getValue().contains(row));
                    assertEquals(Map.of(), found);
                });
        try (Connection template = cli.connect("app")) {
            assertEquals("0", Jdbc.query(template, "SELECT count(*) FROM person"));
        }
        String text = cli.run(erase).good().out();
        System.out.println(text);
        assertTrue(
                text.startsWith("Erased demo/leaver: 4 databases") && text.contains("system_database, no fixed end"),
                text);
    }

    private static boolean isOfSystemDatabase(String place, String timeline) {
        return place.contains(timeline) || place.startsWith("disk/postgres/run/system/");
    }

    /** The customer has a former timeline, a restore point, and descendants that are awake, asleep, deleted and purged. */
    private void createCustomerWithCopies() throws Exception {
        try (Connection template = cli.connect("app")) {
            Jdbc.execute(template, "CREATE TABLE person (email text)");
        }
        BucketRecovery.branch(dev, "app", "leaver");
        try (Connection customer = cli.connect("leaver");
                PreparedStatement insert =
                        customer.prepareStatement("INSERT INTO person SELECT ? FROM generate_series(1, 200)")) {
            insert.setString(1, row);
            insert.execute();
        }
        accepted(dev.api().post(DATABASES + "/leaver/restore-points", "{\"name\":\"monthly\"}"));
        cli.run("db", "restore", "demo/leaver", "--at", "monthly", "--yes").good();
        BucketRecovery.branch(dev, "leaver", "link");
        BucketRecovery.branch(dev, "link", "grandchild");
        BucketRecovery.branch(dev, "leaver", "support");
        accepted(dev.api().delete(DATABASES + "/support"));
        assertTrue(cli.run("db", "delete", "demo/link", "--purge", "--yes", "--wait")
                .good()
                .err()
                .contains("data: grandchild."));
        try (Connection template = cli.connect("app")) {
            Jdbc.execute(template, "CREATE DATABASE by_sql TEMPLATE leaver");
        }
        try (Connection customer = cli.connect("leaver")) {
            Jdbc.execute(customer, "SELECT max(email) AS " + statement + " FROM person");
            assertThrows(SQLException.class, () -> Jdbc.execute(customer, "SELECT '" + error + "'::int"));
        }
        IdleSleep.await(dev.api(), "demo", "leaver");
        try (Connection branch = cli.connect("grandchild")) {
            Jdbc.execute(branch, "UPDATE person SET email = email || '.'");
        }
    }

    private void assertReceipt(JsonNode receipt) throws IOException {
        assertEquals("erased", receipt.path("state").asText());
        assertEquals(
                Set.of("leaver", "link", "grandchild", "support", "by_sql"),
                Set.copyOf(receipt.path("databases").findValuesAsText("name")));
        assertEquals(3, receipt.at("/databases/0/timelines").size(), receipt::toString);
        assertEquals(List.of("app"), receipt.path("shared").findValuesAsText("name"));
        assertTrue(receipt.path("remains")
                .findValuesAsText("place")
                .containsAll(List.of("system_database", "bucket_copy")));
    }

    @Test
    void anUploadThatEndsAfterThePurgeIsGoneWhenTheReceiptIsComplete() throws Exception {
        BucketRecovery.branch(dev, "app", "uploader");
        String erase = "db delete demo/uploader --purge --with-branches --yes --wait --count 1 -o json";
        JsonNode receipt =
                new ObjectMapper().readTree(cli.run(erase.split(" ")).good().out());
        String timeline = "timelines/" + receipt.at("/databases/0/timelines/0").asText() + "/";
        objects.putIfAbsent(timeline + "tail/late", new byte[1]);

        JsonNode later =
                accepted(dev.api().get(DATABASES + "/" + receipt.path("id").asText() + "/erasure"));

        assertEquals("erased", later.path("state").asText(), later::toString);
        assertEquals(List.of(), objects.list(timeline));
    }

    @Test
    void aTemporaryCopyWhoseCommandWasKilledIsNotKept() {
        String id = accepted(dev.api().post(DATABASES, """
                        {"name": "app_export_0123abcd", "from": {"database": "app"}, "history_retention": "0", "expires_at": "1h"}""")).path("id").asText();
        accepted(dev.api().call("PATCH", DATABASES + "/" + id, "{\"expires_at\":\"2s\"}"));

        Awaitility.await()
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get(DATABASES + "/" + id).status() == 404);

        assertFalse(dev.api().get(DATABASES + "?deleted=true").body().toString().contains(id));
    }

    @Test
    void theReceiptNamesADatabaseThatStillUsesErasedBlocks() throws Exception {
        BucketRecovery.branch(dev, "app", "source");
        try (Connection source = cli.connect("source")) {
            Jdbc.execute(source, "CREATE TABLE big AS SELECT md5(g::text) FROM generate_series(1, 100000) g");
        }
        dev.api().stop("demo", "source");
        dev.api().awaitSnapshot("demo", "source", WaitLimits.HANG);
        BucketRecovery.branch(dev, "app", "staging");
        JsonNode before = cli.show("staging").path("timeline_id");
        accepted(dev.api().post(DATABASES + "/staging/restore", "{\"from\":{\"database\":\"source\"}}"));
        dev.api()
                .awaitDatabase(
                        "demo",
                        "staging",
                        WaitLimits.HANG,
                        view -> !view.path("timeline_id").equals(before)
                                && !view.path("restoring").asBoolean());
        BucketRecovery.branch(dev, "staging", "preview");
        cli.run("db", "delete", "demo/staging", "--purge", "--yes", "--wait").good();

        String receipt = cli.run(
                        "db", "delete", "demo/source", "--purge", "--with-branches", "--yes", "--count", "1", "--wait")
                .good()
                .out();

        assertTrue(receipt.matches("(?s).*  preview \\(\\w+\\): It was reset from one of these.*"), receipt);
        String erasure = DATABASES + "/source/erasure";
        String timeline = "timelines/%s/"
                .formatted(accepted(dev.api().get(erasure))
                        .at("/databases/0/timelines/0")
                        .asText());
        assertFalse(objects.list(timeline + "layers/").isEmpty());
        String late = timeline + "tail/late";
        objects.putIfAbsent(late, new byte[1]);
        assertEquals("erased", accepted(dev.api().get(erasure)).path("state").asText());
        assertFalse(objects.exists(late), "only the shared blocks stay");
        try (Connection preview = cli.connect("preview")) {
            assertEquals("100000", Jdbc.query(preview, "SELECT count(*) FROM big"));
        }
    }

    private void copyTheBucket(String... options) throws IOException, InterruptedException {
        BucketRecovery.succeed(new BucketRecovery(dev.data(), bucket.environment("platform"))
                .startCopy(directory.resolve("copy"), options));
    }

    private ObjectStore copy() {
        return LocalObjectStore.forReading(directory.resolve("copy"));
    }

    private boolean hasRow(ObjectStore store) throws IOException {
        return !ObjectSearch.find(store, List.of(row)).isEmpty();
    }

    /** Returns the marks by the places that have them. */
    private Map<String, Set<String>> search() throws IOException {
        Map<String, Set<String>> found = new TreeMap<>();
        ObjectSearch.byKey(objects, marks).forEach((key, texts) -> found.put("bucket/" + key, texts));
        if (Files.exists(directory.resolve("copy"))) {
            ObjectSearch.byKey(copy(), marks).forEach((key, texts) -> found.put("copy/" + key, texts));
        }
        for (Path file :
                LiveTree.paths(dev.data()).stream().filter(Files::isRegularFile).toList()) {
            try {
                found.put("disk/" + dev.data().relativize(file), ObjectSearch.find(Files.readAllBytes(file), marks));
            } catch (NoSuchFileException e) {
                // The node has deleted it.
            }
        }
        found.values().removeIf(Set::isEmpty);
        return found;
    }

    private static boolean has(Map<String, Set<String>> found, String place, String mark) {
        return found.entrySet().stream()
                .anyMatch(one ->
                        one.getKey().matches(place + ".*") && one.getValue().contains(mark));
    }

    private void assertRefused(int exitCode, String words, String... command) throws IOException, InterruptedException {
        Cli.Outcome outcome = cli.run(command);
        assertTrue(outcome.exitCode() == exitCode && outcome.err().contains(words), outcome::toString);
    }

    private static String[] with(String[] command, String... more) {
        return Stream.concat(Stream.of(command), Stream.of(more)).toArray(String[]::new);
    }

    private static JsonNode accepted(ApiClient.Answer answer) {
        assertEquals(2, answer.status() / 100, answer::toString);
        return answer.body();
    }
}
