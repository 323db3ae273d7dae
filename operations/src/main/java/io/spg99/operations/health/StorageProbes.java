package io.spg99.operations.health;

import io.spg99.storage.object.BucketProbe;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.RequestObserver;
import io.spg99.storage.object.S3Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The probes for the two kinds of object storage. */
public final class StorageProbes {

    /** The default interval and two probes of this length are within the 15 s in which health names a fault. */
    private static final Duration LIMIT = Duration.ofSeconds(3);

    private StorageProbes() {}

    /** @param observer is told of the probe's requests */
    public static ObjectStorageWatch.Probe bucket(S3Settings settings, RequestObserver observer) {
        return new ObjectStorageWatch.Probe() {

            // Created at its first use, so that it does not slow down the node's start.
            private @Nullable BucketProbe probe;

            private BucketProbe probe() {
                if (probe == null) {
                    probe = new BucketProbe(settings, observer, LIMIT);
                }
                return probe;
            }

            @Override
            public Optional<BucketProbe.Fault> read() {
                return probe().readMissing();
            }

            @Override
            public Optional<BucketProbe.Fault> write() {
                return probe().writeAndDelete();
            }

            @Override
            public void close() {
                if (probe != null) {
                    probe.close();
                }
            }
        };
    }

    /** @param awaitOpen returns once the node has created the directory */
    public static ObjectStorageWatch.Probe directory(Path objects, Runnable awaitOpen) {
        LocalObjectStore store = LocalObjectStore.forReading(objects);
        return new ObjectStorageWatch.Probe() {

            @Override
            public Optional<BucketProbe.Fault> read() {
                awaitOpen.run();
                return store.isUsable()
                        ? Optional.empty()
                        : Optional.of(new BucketProbe.Fault(
                                "the directory objects is missing or read-only",
                                "restore or mount objects in the node's data directory, and check its permissions"));
            }

            @Override
            public Optional<BucketProbe.Fault> write() {
                return read();
            }

            @Override
            public void close() {}
        };
    }
}
