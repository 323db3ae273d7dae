package io.spg99.cluster.node;

import io.spg99.storage.encryption.CheckedStore;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records in the catalog that the platform is encrypted, so that {@link PageserverGate} refuses older Pageservers. The
 * record cannot be undone, and the setting alone may be a mistake. So it is made only once the store has accepted this
 * node's keys, which can be long after the start if the store is away.
 */
final class EncryptionRecord {

    static final Duration RETRY = Duration.ofSeconds(5);

    private static final Logger LOG = LoggerFactory.getLogger(EncryptionRecord.class);

    private final CheckedStore store;
    private final Supplier<CompletionStage<?>> record;
    private volatile boolean made;

    EncryptionRecord(CheckedStore store, Supplier<CompletionStage<?>> record) {
        this.store = store;
        this.record = record;
    }

    /** Blocks, and does nothing after its first success. */
    void attempt() {
        if (made) {
            return;
        }
        try {
            store.check();
            record.get().toCompletableFuture().join();
            made = true;
        } catch (IOException | CompletionException e) {
            // Health reports a store that is away or refuses the keys, and a catalog that is away.
            LOG.debug("the platform is not yet recorded as encrypted", e);
        }
    }
}
