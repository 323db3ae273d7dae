package io.spg99.operations.health;

import io.spg99.control.cluster.Health.Kind;
import io.spg99.operations.files.CopyKeysFile;
import io.spg99.storage.encryption.BucketKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Finds the bucket keys that are not saved, or that only some nodes have. An unencrypted platform has at most the keys
 * of its copy.
 */
final class BucketKeyFaults {

    private BucketKeyFaults() {}

    static List<String> saved(List<NodeReport> reports) {
        return all(reports, NodeReport.Keys::saved);
    }

    /** Returns empty while no node has opened object storage. */
    static Optional<Boolean> isEncrypted(List<NodeReport> reports) {
        if (!all(reports, NodeReport.Keys::held).isEmpty()) {
            return Optional.of(true);
        }
        return reports.stream().anyMatch(report -> report.bucketKeys().isPlain())
                ? Optional.of(false)
                : Optional.empty();
    }

    static List<Fault> find(List<NodeReport> reports) {
        List<String> held = all(reports, NodeReport.Keys::held);
        List<Fault> faults = new ArrayList<>();
        List<String> saved = saved(reports);
        List<String> unsaved = without(held, saved);
        if (!unsaved.isEmpty()) {
            faults.add(new Fault(
                    Kind.BUCKET_KEY,
                    null,
                    "",
                    "nobody has saved %s, and a lost key loses all databases".formatted(BucketKeys.inWords(unsaved)),
                    "run 'spg99 backup keys' on a control node that has the key, and keep the file elsewhere"));
        }
        for (NodeReport report : reports) {
            List<String> lacking = without(held, report.bucketKeys().held());
            // A node without any key does not use the bucket, or reports that it cannot.
            if (!lacking.isEmpty() && !report.bucketKeys().held().isEmpty()) {
                faults.add(new Fault(
                        Kind.BUCKET_KEY,
                        report.name(),
                        "",
                        "node %s lacks %s, which another node has"
                                .formatted(report.name(), BucketKeys.inWords(lacking)),
                        "copy the newest file of bucket keys to it before you run 'spg99 bucket-key use'"));
            }
            List<String> ofCopy = without(without(report.bucketKeys().ofCopy(), held), saved);
            if (!ofCopy.isEmpty()) {
                faults.add(new Fault(
                        Kind.BUCKET_KEY,
                        report.name(),
                        CopyKeysFile.NAME,
                        "the copy that node %s makes needs %s, which nobody has saved"
                                .formatted(report.name(), BucketKeys.inWords(ofCopy)),
                        ("run 'spg99 backup keys' on a control node, with the copy's spg99.backup.key-file. If that"
                                        + " copy is gone, delete %s from the data directory of %s")
                                .formatted(CopyKeysFile.NAME, report.name())));
            }
        }
        return faults;
    }

    private static List<String> all(List<NodeReport> reports, Function<NodeReport.Keys, List<String>> part) {
        return reports.stream()
                .flatMap(report -> part.apply(report.bucketKeys()).stream())
                .distinct()
                .sorted()
                .toList();
    }

    private static List<String> without(List<String> keys, List<String> others) {
        return keys.stream().filter(key -> !others.contains(key)).toList();
    }
}
