package io.spg99.snapshot.backup;

import io.spg99.base.thread.Parallel;
import io.spg99.storage.object.ListedObject;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads objects of the copy again, and mends the damaged ones from the source. An intact object is never replaced,
 * even if its original has changed: the change may be damage, and a repaired layer lacks blocks that only the copy's
 * older manifests need. All methods block.
 */
record CopyAudit(ObjectTransfers transfers, PrefixComparison objects) {

    private static final Logger LOG = LoggerFactory.getLogger(CopyAudit.class);

    enum Fault {
        DAMAGED,
        /** The object has no checksum and differs from its original, so either of the two may be the damaged one. */
        DIFFERENT
    }

    record Finding(String key, Fault fault) {}

    /** Reads the chosen objects, and returns those that are not intact. */
    List<Finding> find(Predicate<ListedObject> chosen) throws IOException {
        List<String> keys = objects.inTarget().stream()
                .filter(object -> object.bytes() > 0 || !TimelineCopy.isMarker(object.key()))
                .filter(chosen)
                .map(ListedObject::key)
                .toList();
        return read(keys);
    }

    List<Finding> read(List<String> keys) throws IOException {
        return Parallel.map(keys, transfers.parallel(), key -> transfers.withPermit(() -> read(key))).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<Finding> read(String key) throws IOException {
        Path file = transfers.newFile();
        try {
            if (!ObjectTransfers.fetch(transfers.target(), key, file)) {
                return Optional.empty();
            }
            transfers.progress().onReread(Files.size(file));
            if (!ObjectCheck.isIntact(transfers.target(), key, file)) {
                return Optional.of(new Finding(key, Fault.DAMAGED));
            }
            return ObjectCheck.lacksChecksum(key) && objects.sourceKeys().contains(key)
                    ? compare(key, file).map(fault -> new Finding(key, fault))
                    : Optional.empty();
        } finally {
            Files.deleteIfExists(file);
        }
    }

    /** Of two objects with the right form and different lengths, the shorter one has lost its end. */
    private Optional<Fault> compare(String key, Path copy) throws IOException {
        Path original = transfers.newFile();
        try {
            if (!ObjectTransfers.fetch(transfers.source(), key, original)
                    || !ObjectCheck.isIntact(transfers.source(), key, original)
                    || Files.size(original) < Files.size(copy)
                    || Files.mismatch(original, copy) < 0) {
                return Optional.empty();
            }
            return Optional.of(Files.size(original) > Files.size(copy) ? Fault.DAMAGED : Fault.DIFFERENT);
        } finally {
            Files.deleteIfExists(original);
        }
    }

    /** Returns the keys of the objects that are still not intact. */
    Set<String> mend(List<Finding> findings) throws IOException {
        Set<String> left = new TreeSet<>();
        // Layers and run tables come last, because the manifests say which of their parts are needed.
        for (Finding finding : findings.stream()
                .sorted(Comparator.comparing(one -> ObjectCheck.hasParts(one.key())))
                .toList()) {
            String key = finding.key();
            if (ObjectCheck.hasParts(key)) {
                switch (transfers.withPermit(new LayerMending(transfers, key)::run)) {
                    case MENDED -> transfers.progress().onMended(key);
                    case DAMAGED -> left.add(key);
                    case UNUSED -> LOG.debug("nothing needs a damaged object of the copy: object={}", key);
                }
            } else if (finding.fault() == Fault.DAMAGED && (transfers.replace(key) || mendChunk(key))) {
                transfers.progress().onMended(key);
            } else if (WalCopy.isSuperseded(key, objects.sourceKeys())) {
                // The check of the copy finds the gap, if no other object has this WAL.
                LOG.warn("deleting a damaged object of the copy that the source has replaced: object={}", key);
                transfers.guard().check();
                transfers.target().delete(key);
            } else {
                left.add(key);
            }
        }
        return left;
    }

    /** The copy keeps chunks of a lineage longer than the source, and makes some itself, so it uses its own twin. */
    private boolean mendChunk(String key) throws IOException {
        if (!key.contains("/lineage/")) {
            return false;
        }
        Path file = transfers.newFile();
        try {
            boolean intact = ObjectTransfers.fetch(
                            transfers.target(), ObjectCheck.twinOf(key).orElseThrow(), file)
                    && ObjectCheck.isIntact(transfers.target(), key, file);
            if (intact) {
                transfers.replace(new ObjectTransfers.Download(key, file, false));
            }
            return intact;
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
