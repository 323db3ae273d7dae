package io.spg99.operations.recovery;

import com.typesafe.config.Config;
import io.spg99.base.input.NodeAddresses;
import io.spg99.compute.image.BaseImages;
import io.spg99.pageserver.replay.BaseFiles;
import io.spg99.postgres.OsUser;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.encryption.CheckedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.S3ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** The {@code dev} platform or the cluster node that a command works on. The server program implements it. */
public interface PlatformSite {

    Path data();

    /** Returns the settings with their defaults. */
    Config settings();

    /** Returns empty for {@code spg99 dev}. */
    Optional<? extends NodeAddresses> node();

    /** Returns false for a node that has no use for the bucket and was given no keys for it. */
    boolean mayReachBucket();

    /** Returns the command that starts the platform or the node. */
    String startCommand();

    /** Returns true if the catalog is on an external server. */
    boolean hasOwnCatalog();

    /** Returns the settings that say where the bucket is, without credentials; empty for a local directory. */
    Map<String, String> bucketSettings();

    /** Returns the bucket's name for messages. */
    String bucketName();

    /** Opens the bucket without writing to it. */
    Bucket readBucket() throws IOException;

    /** Like {@link #readBucket()}, with these keys instead of those of the settings. */
    Bucket readBucket(Optional<KeySource> keys) throws IOException;

    Bucket writeBucket(Optional<KeySource> keys) throws IOException;

    /** Returns the file of bucket keys that the settings name for the platform. */
    Optional<Path> keyFile();

    /** Returns the file of bucket keys that the settings name for the copy, which may be the platform's. */
    Optional<Path> copyKeyFile();

    RecoveryRecords recoveries(ObjectStore bucket, TimelineId platform);

    /**
     * Returns the PostgreSQL that the node would run, with the builds that were added to this machine. It is unpacked
     * into the directory if necessary.
     */
    PostgresBuilds builds(Path directory, OsUser user) throws IOException;

    BaseFiles baseFiles(BaseImages images);

    /** Returns true if something listens at {@code host:port}. */
    boolean answers(String address);

    /** Returns a Safekeeper's directory that still has WAL, if there is one. */
    Optional<Path> remainingWal() throws IOException;

    /** Locks the data directory, of which any part may be missing. */
    Directory lock();

    /** The locked data directory. */
    interface Directory extends AutoCloseable {

        /**
         * Prepares the directory for a platform. It then has no Safekeeper's identity, and no demo database will be
         * created.
         */
        void prepare() throws IOException;

        /** Makes the prepared directory belong to a recovery. */
        void enterRecovery(int number) throws IOException;

        @Override
        void close();
    }

    /** An open object store. */
    record Bucket(ObjectStore objects) implements AutoCloseable {

        @Override
        public void close() {
            if (objects instanceof CheckedStore checked) {
                checked.close();
            } else if (objects instanceof S3ObjectStore s3) {
                s3.close();
            }
        }

        /** See {@link CheckedStore#encryptingKey}. */
        Optional<String> encryptingKey() throws IOException {
            return objects instanceof CheckedStore checked ? checked.encryptingKey() : Optional.empty();
        }

        /** See {@link CheckedStore#check}. */
        List<String> checkKeys() throws IOException {
            return objects instanceof CheckedStore checked ? checked.check() : List.of();
        }
    }
}
