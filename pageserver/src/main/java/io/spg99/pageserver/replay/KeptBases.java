package io.spg99.pageserver.replay;

import io.spg99.base.file.FileTree;
import io.spg99.snapshot.BaseCache;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.LongPredicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link BaseFile}s of a {@link KeptDirectory}, which belong to the same snapshot as its files. For one thread at a
 * time; methods block.
 */
public final class KeptBases {

    private static final Logger LOG = LoggerFactory.getLogger(KeptBases.class);

    private final Path directory;

    /** The key is the path of the relation's file. */
    private final Map<String, BaseFile> files = new HashMap<>();

    KeptBases(Path directory) {
        this.directory = directory;
    }

    /** Returns whether a relation's file lacks a file of bases, and may get one. */
    boolean admits(String path) {
        return !files.containsKey(path) && files.size() < KeptDirectory.MOST_FILES;
    }

    /** Adds an empty file for a relation's file of so many blocks. */
    void add(String path, int blocks) {
        files.put(path, new BaseFile(directory.resolve(path.replace('/', '-') + ".bases"), blocks));
    }

    /**
     * Returns the cache for one replay. A snapshot that is made without it leaves wrong bases.
     *
     * @param patches whether the replay makes patches
     */
    Use open(boolean patches) {
        Map<String, BaseFile.Use> opened = new HashMap<>();
        for (Map.Entry<String, BaseFile> file : Map.copyOf(files).entrySet()) {
            String path = file.getKey();
            try {
                FileTree.makeOpen(directory);
                opened.put(path, file.getValue().open(patches));
            } catch (IOException e) {
                LOG.info("the bases of a file are not kept: path={} reason={}", path, e.toString());
                files.remove(path);
            }
        }
        return new Use(Map.copyOf(opened));
    }

    /**
     * Deletes all bases but those of these files.
     *
     * @param room is asked for the length of each in turn
     */
    void retain(List<String> paths, LongPredicate room) throws IOException {
        Map<String, BaseFile> others = new HashMap<>(files);
        for (String path : paths) {
            if (others.containsKey(path) && room.test(others.get(path).bytes())) {
                others.remove(path);
            }
        }
        files.keySet().removeAll(others.keySet());
        for (BaseFile file : others.values()) {
            file.delete();
        }
    }

    /** The open files of one replay. */
    public record Use(Map<String, BaseFile.Use> files) implements BaseCache, Closeable {

        @Override
        public boolean read(String path, int block, byte[] into) {
            BaseFile.Use file = files.get(path);
            return file != null && file.read(block, into);
        }

        @Override
        public void offer(String path, int block, byte[] bytes, int offset) {
            BaseFile.Use file = files.get(path);
            if (file != null) {
                file.offer(block, bytes, offset);
            }
        }

        @Override
        public void invalidate(String path, int blocks, BitSet whole) {
            BaseFile.Use file = files.get(path);
            if (file != null) {
                file.invalidate(blocks, whole);
            }
        }

        @Override
        public void replace(String path, int block, byte[] bytes, int offset) {
            BaseFile.Use file = files.get(path);
            if (file != null) {
                file.replace(block, bytes, offset);
            }
        }

        @Override
        public void close() throws IOException {
            for (BaseFile.Use file : files.values()) {
                file.close();
            }
        }
    }
}
