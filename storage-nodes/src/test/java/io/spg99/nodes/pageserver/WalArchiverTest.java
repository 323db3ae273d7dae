package io.spg99.nodes.pageserver;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.wal.Lsn;
import io.spg99.storage.wal.TimelineId;
import io.spg99.storage.wal.WalHistory;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WalArchiverTest {

    private static final int SEGMENT = 1024;

    @TempDir
    Path directory;

    /** The names that lists returned, and the names that were put. */
    private final List<Object> listed = new CopyOnWriteArrayList<>();

    private final List<Object> put = new CopyOnWriteArrayList<>();
    private LocalObjectStore objects;
    private WalArchive archive;

    @BeforeEach
    void open() throws IOException {
        objects = new LocalObjectStore(directory.resolve("objects"));
        archive = new WalArchive(objects, new TimelineId("0123456789abcdef0123456789abcdef"), SEGMENT);
    }

    private static Lsn at(int segment, int offset) {
        return new Lsn((long) segment * SEGMENT + offset);
    }

    private long add(WalHistory history, int from, int to) throws IOException {
        for (int segment = from; segment < to; segment++) {
            String name =
                    archive.key(history, segment).substring(archive.prefix().length());
            Files.write(directory.resolve(name), new byte[SEGMENT]);
        }
        listed.clear();
        put.clear();
        ObjectStore watched = (ObjectStore) Proxy.newProxyInstance(
                ObjectStore.class.getClassLoader(), new Class<?>[] {ObjectStore.class}, (proxy, method, arguments) -> {
                    Object result = method.invoke(objects, arguments);
                    if (result instanceof List<?> keys) {
                        listed.addAll(keys);
                    } else if (method.getName().equals("putIfAbsent")) {
                        put.add(arguments[0]);
                    }
                    return result;
                });
        return WalArchiver.add(archive, watched, directory, history, SEGMENT, at(from, 0), at(to, 5));
    }

    private List<String> histories() throws IOException {
        return objects.list(archive.prefix()).stream()
                .filter(key -> key.endsWith(".history"))
                .map(key -> key.substring(archive.prefix().length()))
                .toList();
    }

    @Test
    void givenALongArchive_whenMoreIsAdded_thenOnlyItsEndIsListedAndNothingIsPutTwice() throws IOException {
        WalHistory history = WalHistory.of(1, at(1, 0)).append(2, at(2, 9));
        add(history, 1, 12);

        assertEquals(2L * SEGMENT, add(history, 11, 14));

        assertEquals(List.of(archive.key(history, 11)), listed);
        assertEquals(2, put.size());
    }

    @Test
    void givenNewGenerations_whenArchived_thenOnlyTheLastHistoryStaysAndTheResultsAddUpToTheSize() throws IOException {
        WalHistory history = WalHistory.of(1, at(1, 0)).append(2, at(1, 9));
        long sum = add(history, 1, 4);

        // The old history file sorts before the first segment of the run, and then after it.
        history = history.append(3, at(4, 9));
        sum += add(history, 4, 5);
        assertEquals(List.of("00000003.history"), histories());
        history = history.append(4, at(5, 9)).append(16, at(5, 20));
        sum += add(history, 4, 7);
        assertEquals(List.of("00000010.history"), histories());

        assertEquals(objects.size(archive.prefix()), sum);
        assertEquals(0, add(history, 6, 7));
    }
}
