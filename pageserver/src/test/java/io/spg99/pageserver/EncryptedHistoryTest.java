package io.spg99.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.integrity.Forgery;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.encryption.BucketKeyFile;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.object.ListedObject;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.safekeeper.LineageChunking;
import io.spg99.testrules.Ci;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifications, repairs, collections and copies of a real database in an encrypted bucket. */
@Slow.Storage
@Ci
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class EncryptedHistoryTest {

    private final BucketKeys keys = BucketKeys.generate();

    private BucketKeyFile file;
    private TestTimelines timelines;
    private WalUploader uploader;
    private ModelDatabase database;
    private Path objects;

    @BeforeAll
    void create(@TempDir Path directory) throws Exception {
        file = new BucketKeyFile(directory.resolve("bucket.keys"));
        file.create(keys);
        timelines = TestTimelines.inTestData(LineageChunking.DEFAULT, Optional.of(file));
        objects = timelines.root.resolve("objects");
        uploader = timelines.uploader();
        RedoWorker worker = timelines.redoWorker(timelines.objects);
        database = ModelDatabase.create(timelines, uploader, worker);
        database.write(database.rows().anyWrite(Seed.random()), uploader, Optional.of(worker));
        database.sleep(uploader, worker);
    }

    @AfterAll
    void close() throws IOException {
        database.kill();
        timelines.close();
    }

    @ParameterizedTest
    @EnumSource(Forgery.class)
    void givenAForgedLayer_thenItIsReportedAndNeverServed_andARepairMendsIt(Forgery forgery) throws IOException {
        List<String> layers = timelines.objects.describe("timelines/" + database.base.timeline() + "/layers/").stream()
                .sorted(Comparator.comparingLong(ListedObject::bytes).reversed())
                .map(ListedObject::key)
                .toList();
        forgery.apply(objects.resolve(layers.getFirst()), objects.resolve(layers.get(1)));

        // This fails the test for a wrong row, and returns the errors.
        assertFalse(database.read().isEmpty(), "the largest layer has rows that are read");
        IntegrityReport found = database.inspect(Inspection.Mode.VERIFY, uploader);
        assertTrue(found.damage().toString().contains(layers.getFirst()), found::toString);

        assertEquals(
                List.of(), database.inspect(Inspection.Mode.REPAIR, uploader).damage());
        assertEquals(Map.of(), database.read());
    }

    @Test
    void givenObjectsWhoseKeyThisNodeLacks_thenNothingIsCalledDamagedOrRepairedOrDeleted() throws IOException {
        TestCopy copy = new TestCopy(timelines);
        assertEquals(List.of(), copy.pass(List.of(database.stored()), Duration.ZERO));
        // Another node has rotated the key, and has written the layers. This node learns that only by reading one.
        BucketKeys added = keys.withNewKey();
        BucketKeys rotated = added.using(added.fingerprints().getLast());
        EncryptedStore other = new EncryptedStore(new LocalObjectStore(objects), KeySource.of(rotated, "another node"));
        for (String key : other.list("timelines/" + database.base.timeline() + "/layers/")) {
            Path content = timelines.root.resolve("content");
            try (InputStream in = other.open(key)) {
                Files.write(content, in.readAllBytes());
            }
            other.replace(key, content);
        }
        List<ListedObject> bucket = LocalObjectStore.forReading(objects).describe("");
        List<ListedObject> copied = LocalObjectStore.forReading(copy.directory).describe("");

        assertThrows(BucketKeyException.class, () -> database.inspect(Inspection.Mode.REPAIR, uploader));
        assertThrows(BucketKeyException.class, () -> database.inspect(Inspection.Mode.VERIFY, uploader));
        assertThrows(BucketKeyException.class, () -> database.collect(Instant.now()));
        assertThrows(BucketKeyException.class, () -> copy.pass(List.of(database.stored()), Duration.ZERO));

        assertEquals(bucket, LocalObjectStore.forReading(objects).describe(""));
        assertTrue(LocalObjectStore.forReading(copy.directory)
                .describe("")
                .containsAll(copied.stream()
                        .filter(object -> !object.key().startsWith("backup/"))
                        .toList()));
        file.replace(rotated);
        assertEquals(
                List.of(), database.inspect(Inspection.Mode.VERIFY, uploader).damage());
        assertEquals(Map.of(), database.read());
    }
}
