package io.spg99.snapshot;

import io.spg99.snapshot.codec.CorruptSnapshotException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Optional;

/** Finds the runs of a manifest's files, and loads their run tables on demand. Thread-safe. */
public record RunTables(SnapshotStore store, Manifest manifest) {

    /** The tables that are loaded with one call have at most this many runs, 12 MB. */
    private static final int RUNS_AT_ONCE = RunTable.MOST_RUNS;

    /** Receives the runs of the file with number {@code index} in the list that was passed. */
    @FunctionalInterface
    public interface Visitor {
        void visit(int index, FileRuns runs) throws IOException;
    }

    /** The runs if they are in memory. Does not block. */
    Optional<FileRuns> peek(SnapshotFile file) {
        if (file.table().isEmpty()) {
            return Optional.of(new FileRuns(file.runs()));
        }
        return store.indexes().peek(store.tableOf(file)).flatMap(table -> view(file, table));
    }

    /** Returns the runs of a file, and loads its run table if that is not in memory. */
    public FileRuns of(SnapshotFile file) throws IOException {
        return file.table().isEmpty()
                ? new FileRuns(file.runs())
                : load(List.of(file)).getFirst();
    }

    /** Visits files in their order. It loads missing tables in batches, each with one call to object storage. */
    public void forEach(List<SnapshotFile> files, Visitor visitor) throws IOException {
        int next = 0;
        while (next < files.size()) {
            IdentityHashMap<SnapshotFile, Integer> places = new IdentityHashMap<>();
            List<SnapshotFile> batch = new ArrayList<>();
            int end = next;
            for (long runs = 0; end < files.size(); end++) {
                SnapshotFile file = files.get(end);
                if (file.table().isPresent() && !places.containsKey(file)) {
                    runs += file.runCount();
                    if (runs > RUNS_AT_ONCE) {
                        break;
                    }
                    places.put(file, batch.size());
                    batch.add(file);
                }
            }
            List<FileRuns> loaded = load(batch);
            for (; next < end; next++) {
                Integer place = places.get(files.get(next));
                visitor.visit(next, place == null ? new FileRuns(files.get(next).runs()) : loaded.get(place));
            }
        }
    }

    private List<FileRuns> load(List<SnapshotFile> files) throws IOException {
        if (files.isEmpty()) {
            return List.of();
        }
        List<RunTable.Source> sources = files.stream().map(store::tableOf).toList();
        List<RunTable> tables = store.indexes().get(store.objects(), sources);
        List<FileRuns> loaded = new ArrayList<>();
        for (int i = 0; i < files.size(); i++) {
            SnapshotFile file = files.get(i);
            String key = sources.get(i).range().key();
            loaded.add(view(file, tables.get(i))
                    .orElseThrow(() -> new CorruptSnapshotException(
                            key, "a run table names blocks that are in no layer: path=" + file.path())));
        }
        return loaded;
    }

    private Optional<FileRuns> view(SnapshotFile file, RunTable table) {
        int[] numbers = file.table().orElseThrow().layers().toArray();
        return table.fits(numbers, manifest.layers())
                ? Optional.of(new FileRuns(table.runs(numbers)))
                : Optional.empty();
    }
}
