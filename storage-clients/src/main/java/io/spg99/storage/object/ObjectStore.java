package io.spg99.storage.object;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Object storage. Keys are {@code /}-separated words of {@code [A-Za-z0-9._-]}, none of which begins with a dot. All
 * methods block; callers bring their own threads. Each key is written only once, and an object that exists is complete
 * and durable.
 */
public interface ObjectStore {

    /**
     * Stores a file's content under a new name.
     *
     * @return false, and nothing is changed, if the name exists
     */
    boolean putIfAbsent(String key, Path content) throws IOException;

    /**
     * Stores bytes under a new name.
     *
     * @return false, and nothing is changed, if the name exists
     */
    boolean putIfAbsent(String key, byte[] content) throws IOException;

    /**
     * Stores a file's content in place of a damaged or missing object. Only a repair does that. The stores over a
     * directory and over S3 replace the object in one step.
     */
    default void replace(String key, Path content) throws IOException {
        delete(key);
        putIfAbsent(key, content);
    }

    /**
     * Opens an object for reading.
     *
     * @throws java.io.FileNotFoundException if there is none of that name
     */
    InputStream open(String key) throws IOException;

    /**
     * Reads a part of an object.
     *
     * @throws java.io.FileNotFoundException if there is none of that name
     * @throws java.io.EOFException          if it ends before {@code offset + length}
     */
    byte[] read(String key, long offset, int length) throws IOException;

    /**
     * Reads several parts, and returns them in the same order. A store with a long round trip reads them in parallel, so
     * a caller should ask for everything that it knows it needs in one call.
     *
     * @throws IOException as {@link #read(String, long, int)} does, if any of them fails
     */
    default List<byte[]> read(List<ObjectRange> ranges) throws IOException {
        List<byte[]> parts = new ArrayList<>(ranges.size());
        for (ObjectRange range : ranges) {
            parts.add(read(range.key(), range.offset(), range.length()));
        }
        return parts;
    }

    /** Returns whether a read of this part would be answered from memory, without a request. Does not block. */
    default boolean isInMemory(ObjectRange range) {
        return false;
    }

    /** Reads a part whose checksum was wrong again. A cache drops its copy and asks the storage behind it. */
    default byte[] reread(ObjectRange range) throws IOException {
        return read(range.key(), range.offset(), range.length());
    }

    /**
     * Reads a part of an object whose length is not known. The result is shorter if the object ends before the range.
     *
     * @throws java.io.FileNotFoundException if there is none of that name
     */
    default byte[] readAtMost(ObjectRange range) throws IOException {
        try (InputStream in = open(range.key())) {
            in.skipNBytes(range.offset());
            return in.readNBytes(range.length());
        } catch (EOFException e) {
            return new byte[0];
        }
    }

    boolean exists(String key) throws IOException;

    /** Returns the keys that begin with {@code prefix}, sorted. */
    List<String> list(String prefix) throws IOException;

    /** Like {@link #list}, with lengths and times. It leaves out what another program has stored under an invalid key. */
    default List<ListedObject> describe(String prefix) throws IOException {
        throw new UnsupportedOperationException("this store keeps no times");
    }

    /** Like {@link #list}, but only the names that sort after {@code after}. The cost follows their number. */
    default List<String> listAfter(String prefix, String after) throws IOException {
        return list(prefix).stream().filter(key -> key.compareTo(after) > 0).toList();
    }

    /**
     * Returns, sorted, the words that follow {@code prefix} in the names of objects and are followed by a slash. The
     * cost follows the number of these words.
     *
     * @param prefix is empty, or ends with a slash
     */
    default List<String> listDirectories(String prefix) throws IOException {
        return list(prefix).stream()
                .filter(key -> key.indexOf('/', prefix.length()) > 0)
                .map(key -> key.substring(prefix.length(), key.indexOf('/', prefix.length())))
                .distinct()
                .sorted()
                .toList();
    }

    /** Returns the total size of the objects whose keys begin with {@code prefix}. */
    long size(String prefix) throws IOException;

    /** Deletes an object; one that does not exist is no error. */
    void delete(String key) throws IOException;

    /** Deletes all objects whose names begin with {@code prefix}, which ends with a slash. */
    default void deleteAll(String prefix) throws IOException {
        for (String key : list(prefix)) {
            delete(key);
        }
    }
}
