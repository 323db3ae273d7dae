package io.spg99.cluster.node;

import io.spg99.storage.snapshot.ManifestFormat;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Holds back what an earlier release cannot live with, while one of its nodes may be in the cluster. Such a node reads
 * neither compressed WAL nor a branch's manifest, counts on the whole archive being there, and deletes layers that
 * branches share. Thread-safe.
 *
 * @param manifests the manifest version that all members read, which came with the same release
 */
record HistoryGate(Supplier<ManifestFormat> manifests) {

    /** Returns true if history may be deleted, and WAL compressed. It waits for an older member that may only be restarting. */
    boolean isOpen() {
        return manifests.get() == ManifestFormat.VERSION_2_IF_LARGE;
    }

    /** Returns the reason, for users, if no branch or restore may be made now. */
    Optional<String> whyNoSeals() {
        return manifests.get() == ManifestFormat.VERSION_1
                ? Optional.of(
                        "history, branches and restores are not available until the upgrade is complete: upgrade the nodes that 'spg99 nodes' lists with an older version, and remove the setting spg99.pageserver.max-manifest-version")
                : Optional.empty();
    }
}
