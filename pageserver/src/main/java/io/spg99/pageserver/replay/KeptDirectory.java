package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Layer;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.build.BlockObserver;
import io.spg99.snapshot.readthrough.BlockRange;
import io.spg99.snapshot.readthrough.ReadThrough;
import io.spg99.snapshot.readthrough.RelationFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The files of tables and indexes that a busy timeline's last replay has left for the next one, which then need not
 * fetch their blocks again. They are only a cache of one published snapshot. All other files are laid out anew for each
 * replay. For one thread at a time; methods block.
 */
public final class KeptDirectory {

    /** Keeping a file is not worth two renames if snapshots change fewer of its blocks. */
    private static final int LEAST_USE = 32;

    static final int MOST_FILES = 256;

    /** Tells a manifest from one of the same name that a repair or another Pageserver has made. */
    private record Identity(Lsn end, long madeAtMillis, List<Layer> layers) {

        static Identity of(Manifest manifest) {
            return new Identity(manifest.end(), manifest.madeAtMillis(), manifest.layers());
        }
    }

    /** Grants disk space. A method reserves so many bytes, or returns false. */
    public interface Room {
        boolean forFile(long bytes);

        boolean forBases(long bytes);
    }

    private final Path directory;
    private final KeptBases bases;
    private final List<KeptFile> files = new ArrayList<>();
    private Optional<Identity> snapshot = Optional.empty();

    /** @param directory is made for the first file, on the file system of the data directories */
    KeptDirectory(Path directory) {
        this.directory = directory;
        this.bases = new KeptBases(directory);
    }

    boolean isOf(Manifest manifest) {
        return snapshot.equals(Optional.of(Identity.of(manifest)));
    }

    public boolean isEmpty() {
        return files.isEmpty();
    }

    /**
     * Returns the bases for the next replay, which must make its snapshot with them.
     *
     * @param patched the blocks of which that snapshot will try to make patches
     */
    public KeptBases.Use openBases(Manifest before, Map<RelationFile, BitSet> patched, Room room) {
        patched.forEach((name, blocks) -> {
            int length = blocks(before, name);
            // A file needs its room before its bases do.
            int copies = files.stream().anyMatch(file -> file.name().equals(name)) ? 1 : 2;
            if (isWorthKeeping(name, blocks)
                    && bases.admits(name.path())
                    && room.forBases((long) copies * length * RelationFile.BLOCK)) {
                bases.add(name.path(), length);
            }
        });
        return bases.open(!patched.isEmpty());
    }

    private static boolean isWorthKeeping(RelationFile name, BitSet wanted) {
        return name.fork() == RelationFile.Fork.MAIN && !name.isCatalog() && wanted.cardinality() >= LEAST_USE;
    }

    /**
     * Moves the files into a data directory that was laid out from their snapshot, before its server starts.
     *
     * @param wanted the blocks that the replay will read
     * @return those of them that must be fetched
     */
    Map<RelationFile, BitSet> moveInto(Path pgdata, ReadThrough agent, Map<RelationFile, BitSet> wanted, int threads)
            throws IOException {
        Map<RelationFile, BitSet> missing = new TreeMap<>(wanted);
        for (KeptFile file : List.copyOf(files)) {
            BitSet blocks = wanted.getOrDefault(file.name(), new BitSet());
            Optional<BitSet> intact = agent.lists(file.name()) ? verify(file, blocks, threads) : Optional.empty();
            if (intact.isEmpty()) {
                files.remove(file);
                Files.deleteIfExists(place(file));
                continue;
            }
            Files.move(place(file), pgdata.resolve(file.name().path()));
            agent.present(file.name());
            BitSet there = intact.get();
            for (int at = there.nextSetBit(0); at >= 0; at = there.nextSetBit(there.nextClearBit(at))) {
                agent.present(new BlockRange(file.name(), at, there.nextClearBit(at) - at));
            }
            BitSet rest = (BitSet) blocks.clone();
            rest.andNot(there);
            missing.put(file.name(), rest);
        }
        return missing;
    }

    /** The result is empty if the file is gone, has another length, or cannot be read. */
    private Optional<BitSet> verify(KeptFile file, BitSet blocks, int threads) {
        try {
            return Files.size(place(file)) == file.bytes()
                    ? Optional.of(file.verify(place(file), blocks, threads))
                    : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Call it when the server has ended. The result saves {@link #takeFrom} a read of each block that it sees. */
    BlockObserver observeChanges(ReadThrough agent) {
        Map<String, KeptFile> byPath = new HashMap<>();
        for (KeptFile file : files) {
            agent.changed(file.name()).ifPresent(changed -> {
                file.forget(changed);
                byPath.put(file.name().path(), file);
            });
        }
        return (path, block, content) -> {
            KeptFile file = byPath.get(path);
            if (file != null) {
                file.observe(block, content);
            }
        };
    }

    /**
     * Takes the files that are worth keeping out of a data directory whose agent has ended, after {@link #observeChanges}.
     *
     * @param made   the snapshot that was published from that directory
     * @param wanted the blocks that the replay has read
     * @param room   is asked for each file's length in turn, the file with the densest changes first, and then for their bases
     */
    void takeFrom(
            Path pgdata,
            ReadThrough agent,
            Manifest before,
            Manifest made,
            Map<RelationFile, BitSet> wanted,
            Room room,
            int threads)
            throws IOException {
        Map<RelationFile, KeptFile> known = new HashMap<>();
        files.forEach(file -> known.put(file.name(), file));
        wanted.forEach((name, blocks) -> {
            if (isWorthKeeping(name, blocks)) {
                known.computeIfAbsent(name, KeptFile::new);
            }
        });
        files.clear();
        List<KeptFile> worthwhile = new ArrayList<>();
        for (KeptFile file : known.values()) {
            Optional<BitSet> changed = agent.changed(file.name());
            if (changed.isPresent()) {
                file.advance(blocks(made, file.name()), changed.get().cardinality());
                if (file.use() >= LEAST_USE && file.blocks() > 0) {
                    worthwhile.add(file);
                }
            }
        }
        worthwhile.sort(Comparator.comparingDouble(file -> (double) file.blocks() / file.use()));
        for (KeptFile file : worthwhile) {
            if (files.size() < MOST_FILES && room.forFile(file.bytes())) {
                BitSet written = agent.changed(file.name()).orElseThrow();
                written.set(Math.min(blocks(before, file.name()), file.blocks()), file.blocks());
                FileTree.makeOpen(directory);
                Files.move(pgdata.resolve(file.name().path()), place(file));
                file.remember(place(file), written, threads);
                files.add(file);
            }
        }
        bases.retain(files.stream().map(file -> file.name().path()).toList(), room::forBases);
        snapshot = Optional.of(Identity.of(made));
    }

    private static int blocks(Manifest manifest, RelationFile file) {
        return manifest.file(file.path())
                .map(found -> (int) (found.size() / RelationFile.BLOCK))
                .orElse(0);
    }

    private Path place(KeptFile file) {
        return directory.resolve(file.name().path().replace('/', '-'));
    }

    void delete() throws IOException {
        FileTree.delete(directory);
    }
}
