package io.spg99.operations.health;

import io.spg99.control.cluster.Health.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Finds the {@link StartFile}s that have become unusable while the node goes on with what it has read. The checks are
 * slow, so valid files are checked again only after a file's content has changed. One thread uses it.
 */
public final class StartFileWatch {

    /** A lost directory must not crowd the node's other faults out of its report. */
    private static final int MOST_FAULTS = 10;

    private final String node;
    private final List<StartFile> files;

    private List<String> contents = List.of();

    /** The files that have not passed their check with these contents. */
    private List<StartFile> suspects = List.of();

    private Map<StartFile, String> defects = Map.of();

    public StartFileWatch(String node, List<StartFile> files) {
        this.node = node;
        this.files = List.copyOf(files);
    }

    /**
     * Blocks. A change counts from the second call on that sees it, because files that are replaced one after the other
     * do not fit for a moment.
     */
    public List<Fault> faults(Kind kind) {
        if (isUnchanged() && !suspects.isEmpty()) {
            Map<StartFile, String> found = new LinkedHashMap<>();
            suspects.forEach(file -> file.defect().ifPresent(defect -> found.put(file, defect)));
            if (isUnchanged()) {
                defects = found;
                suspects = List.copyOf(found.keySet());
            }
        }
        return defects.entrySet().stream()
                .limit(MOST_FAULTS)
                .map(defect -> fault(kind, defect.getKey(), defect.getValue()))
                .toList();
    }

    private Fault fault(Kind kind, StartFile file, String defect) {
        String message = "the next start of %s needs %s, which %s".formatted(node, file.name(), defect);
        return new Fault(kind, node, file.name(), message, file.fix());
    }

    private boolean isUnchanged() {
        List<String> now = files.stream().map(file -> content(file.path())).toList();
        if (now.equals(contents)) {
            return true;
        }
        contents = now;
        suspects = files;
        return false;
    }

    /** A file's time and size would show neither a flipped bit nor a change of its permissions. */
    private static String content(Path file) {
        if (!Files.isRegularFile(file)) {
            return "none";
        }
        try (InputStream in = Files.newInputStream(file)) {
            return String.valueOf(Arrays.hashCode(in.readNBytes(StartFile.MOST_BYTES)));
        } catch (IOException e) {
            return "unreadable";
        }
    }
}
