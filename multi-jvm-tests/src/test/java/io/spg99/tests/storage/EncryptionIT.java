package io.spg99.tests.storage;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.base.file.FileTree;
import io.spg99.harness.DevProcess;
import io.spg99.harness.EncryptedBucket;
import io.spg99.harness.JavaProcess;
import io.spg99.harness.client.ApiClient;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Slow;
import io.spg99.testrules.WaitLimits;
import io.spg99.tests.support.BucketRecovery;
import io.spg99.tests.support.Exit;
import io.spg99.tests.support.FirstColumn;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** The commands of docs/operations/encryption.md, on {@code dev}. */
@Slow.Storage
class EncryptionIT {

    private static final String APP = "/v2/tenants/demo/dbs/app";
    private static final String ROWS = "SELECT string_agg(text, ',' ORDER BY text) FROM secret";

    private final String row = "row-" + UUID.randomUUID();
    private final String password = "password-" + UUID.randomUUID();
    private final String logLine = "log-" + UUID.randomUUID();

    private Path directory;
    private Path data;
    private Path keyFile;
    private Path recovered;
    private Map<String, String> withKeys;

    @BeforeEach
    void makeKeys() throws Exception {
        directory = DevProcess.temporaryDirectory();
        data = directory.resolve("data");
        keyFile = directory.resolve("bucket.keys");
        recovered = Files.createDirectory(directory.resolve("recovered"));
        withKeys = Map.of(EncryptedBucket.VARIABLE, keyFile.toString());
        BucketRecovery.succeed(start("bucket-key", "create", keyFile.toString()));
    }

    @AfterEach
    void removeDirectory() throws IOException {
        FileTree.delete(directory);
    }

    private Process start(String... words) throws IOException {
        return start(withKeys, words);
    }

    private static Process start(Map<String, String> environment, String... words) throws IOException {
        return JavaProcess.start(List.of(), environment, List.of("-XX:TieredStopAtLevel=1"), List.of(words));
    }

    @Test
    void givenAMisspeltOrEmptyVariable_thenNoPlainStoreOrCopyIsCreated() throws Exception {
        Path config = Files.writeString(directory.resolve("dev.conf"), "spg99.object-storage.key-file = ${KEYS}");
        Path copy = directory.resolve("copy");
        String[] copying = {"backup", "copy", "--data", data.toString(), "--to", copy.toString()};

        Exit.assertRefused(
                DevProcess.launch(List.of(), data, Map.of("SPG99_BUCKET_KEYS_FILE", keyFile.toString())),
                "did you mean SPG99_BUCKET_KEY_FILE?");
        Exit.assertRefused(
                DevProcess.launch(List.of(), data, Map.of("KEYS", ""), "--config", config.toString()),
                "spg99.object-storage.key-file comes from an empty environment variable");
        Exit.assertRefused(
                start(Map.of("SPG99_BACKUP_KEY_FILE", ""), copying),
                "spg99.backup.key-file comes from an empty environment variable");

        assertFalse(Files.exists(data) || Files.exists(copy));
    }

    @Test
    @Ci
    void givenAnEncryptedPlatform_thenNoObjectShowsItsData_andTheCopyAndTheSavedKeysRecoverIt() throws Exception {
        BucketRecovery platform = new BucketRecovery(data, withKeys);
        Path copy = recovered.resolve("objects");
        List<String> secrets;
        try (DevProcess dev = DevProcess.start(data, withKeys)) {
            secrets = storeSecrets(dev);
            rotate(dev, platform);
            BucketKeys rotated = new BucketKeyFile(keyFile).keys();
            restoreTheFileFromBeforeTheRotation(platform);
            execute(dev, "INSERT INTO secret VALUES ('second')");
            sleep(dev);
            ObjectStore decrypted = decrypted(data.resolve("objects"));
            Awaitility.await("the bucket has each secret for those who have the key")
                    .atMost(WaitLimits.HANG)
                    .until(() -> ObjectSearch.find(decrypted, secrets).size() == secrets.size());
            String copied = BucketRecovery.succeed(platform.startCopy(copy, "--wait", "0"));

            assertTrue(copied.contains("The copy is encrypted with the bucket key " + rotated.primary()), copied);
            assertEquals(
                    List.of("encryption/" + rotated.primary()),
                    LocalObjectStore.forReading(copy).list("encryption/"));
            dev.awaitWords("Object storage is encrypted with the keys of " + keyFile);
            assertHealthAndTheDoctorSay(dev, withKeys, "are encrypted with the bucket key " + rotated.primary());
            new BucketKeyFile(keyFile).replace(rotated);
            assertAWrongKeyIsAnOutage(dev);
        }

        List<String> all = new ArrayList<>(secrets);
        all.add(password);
        for (Path store : List.of(data.resolve("objects"), copy)) {
            assertEquals(Set.of(), ObjectSearch.find(LocalObjectStore.forReading(store), all), store::toString);
            assertEachObjectIsEncrypted(store);
        }
        assertEquals(Set.copyOf(secrets), ObjectSearch.find(decrypted(copy), secrets));
        assertObjectCatDecrypts();
        Exit.assertRefused(DevProcess.launch(data), "set spg99.object-storage.key-file");

        BucketKeys lost = new BucketKeyFile(keyFile).keys();
        Files.delete(keyFile);
        FileTree.delete(data);
        new BucketRecovery(recovered, withKeys).recover("--yes");
        assertEquals(lost, new BucketKeyFile(keyFile).keys());
        try (DevProcess dev = DevProcess.start(recovered, withKeys)) {
            assertEquals(row + ",second", query(dev, "app", ROWS));
        }
    }

    /** Returns what the bucket must have. In place of a role's password, PostgreSQL stores its verifier. */
    private List<String> storeSecrets(DevProcess dev) throws SQLException {
        execute(
                dev,
                "CREATE TABLE secret AS SELECT '%s'::text".formatted(row),
                "CREATE USER reader PASSWORD '%s'".formatted(password),
                "DO $$ BEGIN RAISE WARNING '%s'; END $$".formatted(logLine));
        sleep(dev);
        return List.of(row, "SCRAM-SHA-256$4096:", logLine);
    }

    private void rotate(DevProcess dev, BucketRecovery platform) throws Exception {
        BucketRecovery.succeed(start("bucket-key", "add", keyFile.toString()));
        String added = new BucketKeyFile(keyFile).keys().fingerprints().getLast();
        awaitProblems(dev, problems -> problems.contains("bucket_key") && problems.contains(added));
        platform.backUpKeys();
        awaitProblems(dev, problems -> !problems.contains("bucket_key"));

        BucketRecovery.succeed(start("bucket-key", "use", keyFile.toString()));
        Awaitility.await("the platform writes with the new key")
                .atMost(WaitLimits.HANG)
                .until(() -> {
                    execute(dev, "UPDATE secret SET text = text");
                    return Files.exists(data.resolve("objects/encryption/" + added));
                });
    }

    /** The manual saves the keys before the new one is used. The file is moved, so that the platform never lacks one. */
    private void restoreTheFileFromBeforeTheRotation(BucketRecovery platform) throws Exception {
        Path restored = directory.resolve("restored.keys");
        platform.restoreBucketKeys(restored);
        Files.move(restored, keyFile, StandardCopyOption.ATOMIC_MOVE);
    }

    private void assertHealthAndTheDoctorSay(DevProcess dev, Map<String, String> keys, String words) throws Exception {
        Awaitility.await("health says whether the objects are encrypted")
                .atMost(WaitLimits.HANG)
                .until(
                        () -> dev.api()
                                .get("/v2/health")
                                .body()
                                .path("encrypted")
                                .asText(),
                        String.valueOf(!keys.isEmpty())::equals);
        Exit doctor =
                Exit.of(start(keys, "doctor", "--data", data.toString(), "--http-port", "0", "--gateway-port", "0"));
        assertTrue(doctor.output().contains(words), doctor.output());
    }

    private void assertAWrongKeyIsAnOutage(DevProcess dev) throws Exception {
        BucketKeyFile file = new BucketKeyFile(keyFile);
        BucketKeys right = file.keys();
        file.replace(BucketKeys.generate());
        awaitProblems(dev, problems -> problems.contains("object_storage") && problems.contains(right.primary()));
        ObjectStore stored = LocalObjectStore.forReading(data.resolve("objects"));
        List<?> before = stored.describe("");

        JsonNode repair = inspect(dev, "repair", report -> report.hasNonNull("last_error"));

        assertTrue(repair.path("last_error").asText().contains(right.primary()), repair::toString);
        assertEquals(0, repair.path("damaged").asInt(-1), repair::toString);
        assertEquals(before, stored.describe(""));
        Exit doctor = Exit.of(start("doctor", "--data", data.toString(), "--http-port", "0", "--gateway-port", "0"));
        assertTrue(doctor.output().matches("(?s).*problem +bucket .*" + right.primary() + ".*"), doctor.output());

        file.replace(right);
        awaitProblems(dev, problems -> !problems.contains("object_storage"));
        awaitIntegrity(dev, report -> report.path("state").asText().equals("idle"));
        JsonNode verified =
                inspect(dev, "verify", report -> report.path("state").asText().equals("idle"));
        assertTrue(verified.path("objects").asInt() > 0 && !verified.hasNonNull("last_error"), verified::toString);
        assertEquals(0, verified.path("damaged").asInt(-1), verified::toString);
        assertEquals(row + ",second", query(dev, "app", ROWS));
    }

    private static JsonNode inspect(DevProcess dev, String action, Predicate<JsonNode> ended) {
        ApiClient.Answer begun = dev.api().post(APP + "/" + action, "{}");
        assertEquals(202, begun.status(), begun::toString);
        return awaitIntegrity(dev, ended);
    }

    private static JsonNode awaitIntegrity(DevProcess dev, Predicate<JsonNode> wanted) {
        return Awaitility.await("the report")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get(APP + "/integrity").body(), wanted);
    }

    private void assertEachObjectIsEncrypted(Path store) throws IOException {
        EncryptedStore decrypted = decrypted(store);
        for (String key : decrypted.list("")) {
            try (InputStream in = decrypted.openStrictly(key)) {
                in.readAllBytes();
            }
        }
    }

    private void assertObjectCatDecrypts() throws Exception {
        String key = "images/architecture";
        String[] cat = {"object", "cat", key, "--data", data.toString()};
        assertTrue(BucketRecovery.succeed(start(cat)).matches("(x86-64|arm64)\n"));

        Exit missing = Exit.of(start("object", "cat", "images/none", "--data", data.toString()));
        assertEquals(3, missing.code(), "a restore_command must tell the archive's end from a failure");
        assertTrue(missing.output().matches("spg99: .* has no object images/none\n"), missing.output());

        Path file = data.resolve("objects").resolve(key);
        byte[] intact = Files.readAllBytes(file);
        Files.write(file, new byte[intact.length]);
        Exit.assertRefused(start(cat), "the object is damaged");
        Files.write(file, intact);
    }

    @Test
    void givenAPlainPlatform_whenItIsConverted_thenItsRowsItsBranchAndItsRestorePointRemain() throws Exception {
        Path copy = recovered.resolve("objects");
        BucketRecovery plain = new BucketRecovery(data, Map.of("SPG99_BACKUP_KEY_FILE", keyFile.toString()));
        try (DevProcess dev = DevProcess.start(data)) {
            execute(dev, "CREATE TABLE secret AS SELECT '%s'::text".formatted(row));
            ApiClient.Answer point = dev.api().post(APP + "/restore-points", "{\"name\":\"first\"}");
            assertEquals(2, point.status() / 100, point::toString);
            Awaitility.await("the restore point")
                    .atMost(WaitLimits.HANG)
                    .until(() ->
                            dev.api().get(APP + "/restore-points").toString().contains("\"ready\""));
            execute(dev, "INSERT INTO secret VALUES ('second')");
            BucketRecovery.branch(dev, "app", "preview");
            sleep(dev);
            plain.backUpKeys();
            plain.awaitCheck("demo/preview");

            String copied = BucketRecovery.succeed(plain.startCopy(copy, "--wait", "0"));
            assertTrue(copied.contains("The copy is encrypted") && !copied.contains("Warning"), copied);
            dev.awaitWords("Object storage is not encrypted");
            assertHealthAndTheDoctorSay(dev, Map.of(), "objects are not encrypted");
        }
        assertEquals(
                Set.of(row), ObjectSearch.find(LocalObjectStore.forReading(data.resolve("objects")), List.of(row)));
        assertEquals(Set.of(), ObjectSearch.find(LocalObjectStore.forReading(copy), List.of(row)));
        Exit.assertRefused(DevProcess.launch(List.of(), data, withKeys), "not encrypted");
        Exit.assertRefused(new BucketRecovery(recovered).startRecover("--yes"), "is encrypted, so set");

        new BucketRecovery(recovered, withKeys).recover("--yes");

        try (DevProcess dev = DevProcess.start(recovered, withKeys)) {
            assertEquals(row + ",second", query(dev, "app", ROWS));
            assertEquals(row + ",second", query(dev, "preview", ROWS));
            ApiClient.Answer branch = dev.api()
                    .post(
                            "/v2/tenants/demo/dbs",
                            "{\"name\":\"early\",\"from\":{\"database\":\"app\",\"at\":\"first\"}}");
            assertEquals(201, branch.status(), branch::toString);
            dev.api()
                    .awaitDatabase(
                            "demo",
                            "early",
                            WaitLimits.HANG,
                            view -> !view.path("state").asText().equals("creating"));
            assertEquals(row, query(dev, "early", ROWS));
        }
    }

    private EncryptedStore decrypted(Path store) {
        return EncryptedStore.forReading(LocalObjectStore.forReading(store), new BucketKeyFile(keyFile));
    }

    private static void awaitProblems(DevProcess dev, Predicate<String> wanted) {
        Awaitility.await("the problems")
                .atMost(WaitLimits.HANG)
                .until(() -> dev.api().get("/v2/health").body().path("problems").toString(), wanted);
    }

    private static void sleep(DevProcess dev) {
        dev.api().stop("demo", "app");
        dev.api().awaitSnapshot("demo", "app", WaitLimits.HANG);
        BucketRecovery.awaitArchived(dev, "demo", "app");
    }

    private static void execute(DevProcess dev, String... statements) throws SQLException {
        try (Connection connection = dev.connect();
                Statement statement = connection.createStatement()) {
            for (String sql : statements) {
                statement.execute(sql);
            }
        }
    }

    private static String query(DevProcess dev, String database, String sql) throws SQLException {
        try (Connection connection = dev.connect(database)) {
            return FirstColumn.text(connection, sql);
        }
    }
}
