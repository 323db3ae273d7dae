package io.spg99.snapshot.backup;

import io.spg99.base.thread.Parallel;
import io.spg99.snapshot.DamageMarks;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Moves objects from the source to the target through files, so that their size costs no memory, and verifies each one
 * before it is stored. All methods block.
 *
 * @param scratch a directory for those files
 * @param parallel the most objects that one call moves at once
 * @param guard runs before writes, and so after the listing that has chosen them
 * @param permits one for each object that the whole pass may move at once
 * @param refused collects the keys of the objects that are damaged in the source
 */
record ObjectTransfers(
        ObjectStore source,
        ObjectStore target,
        Path scratch,
        int parallel,
        Guard guard,
        CopyPass.Progress progress,
        Semaphore permits,
        Set<String> refused) {

    private static final Logger LOG = LoggerFactory.getLogger(ObjectTransfers.class);

    /** A layer has up to 256 MB, so the temporary files stay below 4 GB. */
    static final int MOST_AT_ONCE = 16;

    /** The client repeats a request, but not a download that breaks off. */
    private static final int DOWNLOADS = 3;

    /** The guard takes three requests, which is too many for each of a small timeline's groups of writes. */
    private static final Duration GUARD_INTERVAL = Duration.ofSeconds(1);

    /** Throws if the pass must end. */
    @FunctionalInterface
    interface Guard {
        void check() throws IOException;
    }

    /**
     * An object for the target in a local file.
     *
     * @param partial it lacks blocks or run tables
     */
    record Download(String key, Path file, boolean partial) {}

    static ObjectTransfers of(
            ObjectStore source,
            ObjectStore target,
            CopyPass.Settings settings,
            Guard guard,
            CopyPass.Progress progress) {
        return new ObjectTransfers(
                source,
                target,
                settings.scratch(),
                Math.min(settings.parallel(), MOST_AT_ONCE),
                guard,
                progress,
                new Semaphore(MOST_AT_ONCE, true),
                new ConcurrentSkipListSet<>());
    }

    /** Returns transfers that have refused nothing yet. Their guard runs before the first write, and then each second. */
    ObjectTransfers forOnePrefix() {
        AtomicLong due = new AtomicLong(System.nanoTime());
        Guard recent = () -> {
            if (System.nanoTime() - due.get() >= 0) {
                guard.check();
                due.set(System.nanoTime() + GUARD_INTERVAL.toNanos());
            }
        };
        return new ObjectTransfers(
                source, target, scratch, parallel, recent, progress, permits, new ConcurrentSkipListSet<>());
    }

    /** Copies objects in no particular order, and returns the keys of those that the source had intact. */
    List<String> copy(List<StoredObject> objects) throws IOException {
        if (objects.isEmpty()) {
            return List.of();
        }
        guard.check();
        return Parallel.map(objects, parallel, object -> withPermit(() -> copyOne(object.key()))).stream()
                .flatMap(Optional::stream)
                .toList();
    }

    private Optional<String> copyOne(String key) throws IOException {
        Optional<Download> download = download(key);
        if (download.isPresent()) {
            store(download.get(), false);
        }
        return download.map(Download::key);
    }

    /** Copies an object that was refused. Returns false if the source no longer has it. */
    boolean copyDamaged(String key) throws IOException {
        guard.check();
        return withPermit(() -> {
            Path file = newFile();
            boolean exists = fetch(source, key, file);
            if (exists) {
                store(new Download(key, file, true), false);
            }
            return exists;
        });
    }

    <T> T withPermit(Parallel.Task<T> task) throws IOException {
        try {
            permits.acquire();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the copy was interrupted");
        }
        try {
            return task.call();
        } finally {
            permits.release();
        }
    }

    /** Returns empty if the object is gone, or if it is damaged and has no intact twin. */
    Optional<Download> download(String key) throws IOException {
        if (refused.contains(key)) {
            return Optional.empty();
        }
        // The second attempt rules out damage in transit.
        List<String> places = new ArrayList<>(List.of(key, key));
        ObjectCheck.twinOf(key).ifPresent(places::add);
        Path file = newFile();
        for (String place : places) {
            boolean exists = fetch(source, place, file);
            if (!exists && place.equals(key)) {
                return Optional.empty();
            }
            ObjectCheck.State state = exists ? ObjectCheck.stateOf(source, place, file) : ObjectCheck.State.DAMAGED;
            if (state != ObjectCheck.State.DAMAGED) {
                if (!place.equals(key)) {
                    LOG.warn("an object of the source is damaged, so its twin is copied: object={}", key);
                }
                return Optional.of(new Download(key, file, state == ObjectCheck.State.PARTIAL));
            }
        }
        Files.deleteIfExists(file);
        refused.add(key);
        return Optional.empty();
    }

    /** Reads an object into a file. Returns false, and leaves no file, if the object does not exist. */
    static boolean fetch(ObjectStore store, String key, Path file) throws IOException {
        for (int attempt = 1; ; attempt++) {
            try (InputStream in = store.open(key)) {
                Files.copy(in, file, StandardCopyOption.REPLACE_EXISTING);
                return true;
            } catch (IOException e) {
                Files.deleteIfExists(file);
                if (e instanceof FileNotFoundException) {
                    return false;
                }
                if (attempt == DOWNLOADS) {
                    throw e;
                }
            }
        }
    }

    /** Returns no bytes for an object that is missing. */
    static byte[] bytes(ObjectStore store, String key) throws IOException {
        try (InputStream in = store.open(key)) {
            return in.readAllBytes();
        } catch (FileNotFoundException e) {
            return new byte[0];
        }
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

    /** Replaces an object of the target. Returns false if the source does not have it intact. */
    boolean replace(String key) throws IOException {
        return withPermit(() -> {
            Optional<Download> download = download(key);
            if (download.isPresent()) {
                replace(download.get());
            }
            return download.isPresent();
        });
    }

    void replace(Download better) throws IOException {
        guard.check();
        store(better, true);
    }

    private void store(Download download, boolean replaces) throws IOException {
        try {
            if (download.partial()) {
                DamageMarks.put(target, download.key());
            }
            if (replaces) {
                target.replace(download.key(), download.file());
            } else {
                target.putIfAbsent(download.key(), download.file());
            }
            progress.onObject(Files.size(download.file()));
        } finally {
            Files.delete(download.file());
        }
    }

    void save(String name, CopyNotes before, CopyNotes after) throws IOException {
        if (after.equals(before)) {
            return;
        }
        if (after.equals(CopyNotes.NONE)) {
            guard.check();
            target.delete(CopyNotes.PREFIX + name);
        } else {
            write(CopyNotes.PREFIX + name, after.encode());
        }
    }

    /** Stores one of the records that only a copy has. */
    void write(String key, byte[] content) throws IOException {
        guard.check();
        Path file = Files.write(newFile(), content);
        target.replace(key, file);
        Files.delete(file);
    }

    Path newFile() {
        return scratch.resolve(UUID.randomUUID().toString());
    }
}
