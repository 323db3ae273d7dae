package io.spg99.snapshot.backup;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.function.Predicate;

/** Copies the objects below {@code system/<id>/} that say which timeline the system database has. Methods block. */
final class SystemRecordsCopy {

    private static final String BEGIN = "/begin";
    private static final String TWIN = ".copy";

    private final ObjectTransfers transfers;
    private final String prefix;

    SystemRecordsCopy(ObjectTransfers transfers, TimelineId platform) {
        this.transfers = transfers;
        this.prefix = "system/" + platform + "/";
    }

    private static boolean isBegin(String key) {
        return key.endsWith(BEGIN) || key.endsWith(BEGIN + TWIN);
    }

    /** Refuses a target that has a recovery of its own. An earlier release leaves no other sign of one. */
    void requireOnlyTheSources() throws IOException {
        for (String key : transfers.target().list(prefix)) {
            if (key.endsWith(BEGIN) && !isSame(key)) {
                throw key.equals(prefix + "begin")
                        ? new CopyRefusedException("the source has another platform than the target, with the same"
                                + " keys: name an empty directory or prefix")
                        : CopyRecords.recovered();
            }
        }
    }

    /** One of a record and its twin may be damaged, on either side. */
    private boolean isSame(String key) throws IOException {
        for (String ours : List.of(key, key + TWIN)) {
            byte[] copy = ObjectTransfers.bytes(transfers.target(), ours);
            for (String theirs : List.of(key, key + TWIN)) {
                if (copy.length > 0 && Arrays.equals(copy, ObjectTransfers.bytes(transfers.source(), theirs))) {
                    return true;
                }
            }
        }
        return false;
    }

    /**
     * Call it before any timeline is copied. The IDs of recovered timelines are derived from the recovery's number, so
     * a recovery from the copy must not take a number whose timelines have been copied.
     */
    void reserveNumbers() throws IOException {
        copy(transfers.target(), key -> key.contains("/recoveries/") && isBegin(key));
    }

    /** Returns true if an earlier pass has ended. */
    boolean isComplete() throws IOException {
        return transfers.target().exists(prefix + "begin");
    }

    /**
     * Makes the source's last recovery the one that a recovery starts from. Its last step turns the copy into a
     * platform.
     */
    void complete(ObjectStore into) throws IOException {
        copy(into, key -> key.endsWith("/created"));
        copy(into, SystemRecordsCopy::isBegin);
    }

    /** Copies the newest recovery first. The source's record has been read, so it or its twin is intact. */
    private void copy(ObjectStore into, Predicate<String> wanted) throws IOException {
        for (String key : transfers.source().list(prefix).stream()
                .filter(wanted)
                .sorted(Comparator.reverseOrder())
                .toList()) {
            byte[] content = ObjectTransfers.bytes(transfers.source(), key);
            if (!into.exists(key) && (content.length > 0 || !isBegin(key))) {
                into.putIfAbsent(key, content);
            } else if (isRepaired(into, key, content)) {
                Path file = Files.write(transfers.newFile(), content);
                into.replace(key, file);
                Files.delete(file);
            }
        }
    }

    private boolean isRepaired(ObjectStore into, String key, byte[] content) throws IOException {
        String twin = key.endsWith(TWIN) ? key.substring(0, key.length() - TWIN.length()) : key + TWIN;
        return content.length > 0
                && !Arrays.equals(content, ObjectTransfers.bytes(into, key))
                && Arrays.equals(content, ObjectTransfers.bytes(transfers.source(), twin));
    }
}
