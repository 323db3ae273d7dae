package io.spg99.cluster.node;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class EncryptionRecordTest {

    private static final String OBJECT = "images/architecture";

    private ObjectStore bucket;
    private EncryptedStore encrypted;
    private EncryptionRecord record;
    private boolean bucketIsAway;
    private boolean catalogIsAway;
    private int records;

    @BeforeEach
    void open(@TempDir Path directory) throws IOException {
        bucket = new ForwardingObjectStore(new LocalObjectStore(directory)) {
            @Override
            public List<String> list(String prefix) throws IOException {
                if (bucketIsAway) {
                    throw new IOException("the bucket is away");
                }
                return super.list(prefix);
            }
        };
        encrypted = new EncryptedStore(bucket, KeySource.of(BucketKeys.generate(), "the test's keys"));
        record = new EncryptionRecord(
                encrypted,
                () -> catalogIsAway
                        ? CompletableFuture.failedFuture(new SQLException("the catalog is away"))
                        : CompletableFuture.completedFuture(++records));
    }

    @Test
    void givenAPlainBucketThatIsAwayAtTheStart_thenAMistakenKeyFileRecordsNothing() throws IOException {
        bucket.putIfAbsent(OBJECT, new byte[] {1});

        bucketIsAway = true;
        record.attempt();
        bucketIsAway = false;
        record.attempt();

        assertEquals(0, records);
    }

    @Test
    void givenAnEncryptedBucket_thenItIsRecordedOnce_whenTheBucketAndTheCatalogAreBack() throws IOException {
        encrypted.putIfAbsent(OBJECT, new byte[] {1});

        bucketIsAway = true;
        record.attempt();
        bucketIsAway = false;
        catalogIsAway = true;
        record.attempt();
        assertEquals(0, records);

        catalogIsAway = false;
        record.attempt();
        record.attempt();
        assertEquals(1, records);
    }
}
