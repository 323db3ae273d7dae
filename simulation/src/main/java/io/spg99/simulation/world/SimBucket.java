package io.spg99.simulation.world;

import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.EncryptedStore;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.function.Consumer;

/** The {@link SimObjects} as the production code sees them: plain, or through the real {@link EncryptedStore}. */
final class SimBucket extends ForwardingObjectStore {

    /** What happens to the task that makes a request. */
    interface Faults {

        void before(String request, String key) throws IOException;

        void after(String request, String key) throws IOException;
    }

    private final SimObjects objects;

    private SimBucket(SimObjects objects, ObjectStore view) {
        super(view);
        this.objects = objects;
    }

    /** The two consumers are told of each change at the moment of its effect. */
    static SimBucket create(Faults faults, Consumer<String> added, Consumer<String> removed, boolean encrypted) {
        SimObjects objects = new SimObjects(faults, added, removed);
        return new SimBucket(objects, encrypted ? encrypt(objects) : objects);
    }

    /** The key is in use from the beginning, so that its random name is in no trace. */
    private static ObjectStore encrypt(SimObjects objects) {
        BucketKeys keys = BucketKeys.generate();
        objects.begin("encryption/" + keys.primary());
        EncryptedStore store = new EncryptedStore(objects, KeySource.of(keys, "the simulation"));
        try {
            store.check();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return store;
    }

    /** The simulation itself calls this, so it has no faults. */
    boolean has(String key) {
        return objects.has(key);
    }
}
