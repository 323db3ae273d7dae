package io.spg99.storage.backup;

import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.thread.Parallel;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.LongConsumer;

/**
 * Moves objects from the source to the target through files, so that their size costs no memory. All methods block.
 *
 * @param scratch a directory for those files
 * @param parallel the most objects that one call moves at once
 * @param guard runs before each group of writes, and so after the listing that has chosen them
 * @param stored is told the length of each object
 */
record Transfers(ObjectStore source, ObjectStore target, Path scratch, int parallel, Guard guard, LongConsumer stored) {

    /** The client repeats a request, but not a download that breaks off. */
    private static final int DOWNLOADS = 3;

    /** Throws if the pass must end. */
    @FunctionalInterface
    interface Guard {
        void check() throws IOException;
    }

    /** An object of the source in a local file. */
    record Download(String key, Path file) {}

    /** Copies objects in no particular order, and returns the keys of those that the source still had. */
    List<String> copy(List<StoredObject> objects) throws IOException {
        if (objects.isEmpty()) {
            return List.of();
        }
        guard.check();
        return Parallel.map(objects, parallel, this::copyOne).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<String> copyOne(StoredObject object) throws IOException {
        Optional<Download> download = download(object);
        if (download.isPresent()) {
            store(download.get(), false);
        }
        return download.map(Download::key);
    }

    /** Returns empty if the object is gone or has another length. */
    Optional<Download> download(StoredObject object) throws IOException {
        Path file = newFile();
        for (int attempt = 1; ; attempt++) {
            try (InputStream in = source.open(object.key())) {
                if (Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING) == object.bytes()) {
                    return Optional.of(new Download(object.key(), file));
                }
                break;
            } catch (FileNotFoundException e) {
                break;
            } catch (IOException e) {
                if (attempt == DOWNLOADS) {
                    throw e;
                }
            }
        }
        Files.deleteIfExists(file);
        return Optional.empty();
    }

    /** Stores the objects one after the other. */
    void store(List<Download> downloads) throws IOException {
        if (!downloads.isEmpty()) {
            guard.check();
        }
        for (Download download : downloads) {
            store(download, false);
        }
    }

    /** Returns false if the source no longer has that object. */
    boolean replace(StoredObject object) throws IOException {
        Optional<Download> download = download(object);
        if (download.isPresent()) {
            guard.check();
            store(download.get(), true);
        }
        return download.isPresent();
    }

    private void store(Download download, boolean replaces) throws IOException {
        if (replaces) {
            target.replace(download.key(), download.file());
        } else {
            target.putIfAbsent(download.key(), download.file());
        }
        stored.accept(Files.size(download.file()));
        Files.delete(download.file());
    }

    void save(String name, CopyNotes before, CopyNotes after) throws IOException {
        if (after.equals(before)) {
            return;
        }
        guard.check();
        if (after.equals(CopyNotes.NONE)) {
            target.delete(CopyNotes.PREFIX + name);
        } else {
            Path file = Files.write(newFile(), after.encode());
            target.replace(CopyNotes.PREFIX + name, file);
            Files.delete(file);
        }
    }

    Path newFile() {
        return scratch.resolve(UUID.randomUUID().toString());
    }
}
