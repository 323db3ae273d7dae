package io.spg99.benchmarks.wake;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.ControlFileEditor;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.storage.object.ForwardingObjectStore;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSegmentName;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Makes the stored state of a timeline look as if a job had woken it once a minute. The generated generations get WAL
 * that a real one has written, so none of their moments can be restored. Call the methods in the order in which they
 * are declared.
 */
final class GeneratedWakes {

    /** A writer begins a WAL segment after this many generations. */
    private static final int WAKES_PER_SEGMENT = 500;

    /** The collector keeps one manifest of each hour. */
    private static final int WAKES_PER_MANIFEST = 60;

    private static final String HISTORY = ".history";

    private final Path objects;
    private final Path archive;
    private final List<ControlFileEditor> controls;
    private final TimelineBase base;
    private final int wakes;
    private final int retained;

    /**
     * @param data the directory of {@code dev}
     * @param retained how many of the wakes are still in the history
     */
    GeneratedWakes(Path data, String timeline, int wakes, int retained) throws IOException {
        this.objects = data.resolve("objects");
        this.archive = objects.resolve("timelines").resolve(timeline);
        this.controls = Stream.of("sk1", "sk2", "sk3")
                .map(id -> new ControlFileEditor(
                        data.resolve("safekeepers/" + id + "/timelines/" + timeline + "/control")))
                .toList();
        this.base = controls.getFirst().base();
        this.wakes = wakes;
        this.retained = retained;
    }

    /** Returns how many WAL segments the real generation must add at its end. */
    int segments() {
        return Math.ceilDiv(retained, WAKES_PER_SEGMENT);
    }

    /** The platform must be stopped. */
    void skipGenerations() throws IOException {
        for (ControlFileEditor control : controls) {
            control.skipGenerations(wakes);
        }
    }

    /** Whether the Safekeepers have only the WAL of later writers. */
    boolean isArchived() throws IOException {
        for (ControlFileEditor control : controls) {
            Lsn horizon = control.horizon();
            if (realTerms(control.lineage()).noneMatch(term -> term.begin().isBefore(horizon))) {
                return false;
            }
        }
        return true;
    }

    /**
     * The platform must be stopped. It gets the whole lineage, and decides itself what it keeps of that.
     *
     * @param end a time before the database's creation, at which the last generated wake happened
     */
    void generate(Instant end) throws IOException {
        WalHistory real = controls.getFirst().lineage();
        Lsn to = realTerms(real).findFirst().orElseThrow().begin().segmentStart(base.segmentSize());
        Lsn kept = to.plus(-(long) segments() * base.segmentSize());
        List<WalHistory.Term> terms = new ArrayList<>(base.history().terms());
        addTerms(terms, wakes - retained, base.end(), kept);
        addTerms(terms, retained, kept, to);
        for (ControlFileEditor control : controls) {
            control.replaceLineage(join(terms, control.lineage()));
        }
        rewriteArchive(join(terms, real));

        ObjectStore store = new UnsyncedStore(objects);
        Instant first = end.minus(Duration.ofMinutes(retained));
        replaceSnapshots(
                new SnapshotStore(store, base.timeline()), terms.subList(terms.size() - retained, terms.size()), first);
        new HistoryCollector(store, Duration.ZERO, Clock.systemUTC(), () -> true).collect(base, first);
    }

    private boolean isReal(int generation) {
        return generation > TimelineBase.CREATION + wakes;
    }

    private Stream<WalHistory.Term> realTerms(WalHistory lineage) {
        return lineage.terms().stream().filter(term -> isReal(term.generation()));
    }

    private WalHistory join(List<WalHistory.Term> generated, WalHistory real) {
        return new WalHistory(Stream.concat(generated.stream(), realTerms(real)).toList());
    }

    private static void addTerms(List<WalHistory.Term> terms, int count, Lsn from, Lsn to) {
        for (int i = 0; i < count; i++) {
            terms.add(new WalHistory.Term(terms.getLast().generation() + 1, from.plus(to.minus(from) * i / count)));
        }
    }

    /** The name of a segment begins with the last generation that has WAL in it. */
    private void rewriteArchive(WalHistory lineage) throws IOException {
        FileTree.delete(archive.resolve("lineage"));
        int size = base.segmentSize();
        for (Path file : FileTree.children(archive.resolve("wal"))) {
            String name = file.getFileName().toString();
            String stem = name.split("\\.", 2)[0];
            if (name.endsWith(HISTORY)) {
                int last = Integer.parseInt(stem, 16);
                Files.writeString(
                        file,
                        WalFiles.history(new WalHistory(lineage.terms().stream()
                                .filter(term -> term.generation() <= last)
                                .toList())));
            } else {
                long segment = WalSegmentName.parse(stem, size).orElseThrow().number();
                String renamed = WalSegmentName.of(lineage.generationOfSegment(segment, size), segment, size);
                Files.move(file, file.resolveSibling(name.replace(stem, renamed)));
            }
        }
    }

    /** Each wake leaves a commit summary. Each hour leaves a manifest, its copy and a layer. */
    private void replaceSnapshots(SnapshotStore store, List<WalHistory.Term> terms, Instant first) throws IOException {
        CommitSummaries summaries = new CommitSummaries(store);
        for (String prefix : List.of(store.manifests(), store.copies(), summaries.summaryPrefix())) {
            for (String name : store.namesBelow(prefix)) {
                if (!isReal(SnapshotStore.generationOf(name))) {
                    Files.delete(objects.resolve(prefix + name));
                }
            }
        }
        Manifest newest = store.newest().orElseThrow();
        for (int i = 0; i + 1 < terms.size(); i++) {
            Instant at = first.plus(Duration.ofMinutes(i));
            Lsn end = terms.get(i + 1).begin();
            summaries.put(
                    SnapshotStore.name(end, terms.get(i).generation()),
                    new CommitSummary(Optional.of(at), Instant.EPOCH, List.of()),
                    List.of());
            if (i % WAKES_PER_MANIFEST == 0) {
                store.publishFirst(new Manifest(
                        newest.timeline(),
                        newest.systemIdentifier(),
                        newest.segmentSize(),
                        newest.image(),
                        terms.get(i).generation(),
                        terms.get(i).begin(),
                        end,
                        at.toEpochMilli(),
                        withOwnLastLayer(store, newest.layers(), at),
                        newest.directories(),
                        newest.files()));
            }
        }
    }

    private List<Layer> withOwnLastLayer(SnapshotStore store, List<Layer> shared, Instant at) throws IOException {
        List<Layer> layers = new ArrayList<>(shared);
        Layer last = layers.removeLast();
        String name = "%012X".formatted(at.toEpochMilli())
                + last.name().substring(last.name().indexOf('-'));
        Files.createLink(objects.resolve(store.layers() + name), objects.resolve(store.layers() + last.name()));
        layers.add(new Layer(name, last.blocks(), last.bytes()));
        return layers;
    }

    /** Two syncs for each of 50,000 objects would take longer than the rest of the benchmark. */
    private static final class UnsyncedStore extends ForwardingObjectStore {

        private final Path root;

        UnsyncedStore(Path root) throws IOException {
            super(new LocalObjectStore(root));
            this.root = root;
        }

        @Override
        public boolean putIfAbsent(String key, byte[] content) throws IOException {
            Path file = root.resolve(key);
            if (Files.exists(file) || !Files.isDirectory(file.resolveSibling("."))) {
                return super.putIfAbsent(key, content);
            }
            Files.write(file, content);
            return true;
        }
    }
}
