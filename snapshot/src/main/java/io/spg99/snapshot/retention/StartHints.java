package io.spg99.snapshot.retention;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Finds outdated shutdown states, start objects and prewarm lists. Their writers delete the older ones, unless they
 * crash.
 */
final class StartHints {

    private StartHints() {}

    /**
     * Returns the keys of those that no start can use any more. Blocks.
     *
     * @param newest the name of the newest manifest
     */
    static List<String> stale(ObjectStore objects, TimelineId timeline, String newest) throws IOException {
        List<String> stale = new ArrayList<>(before(objects, PageKeys.shutdownStates(timeline), newest));
        String generation = "%08X".formatted(SnapshotStore.generationOf(newest));
        stale.addAll(before(objects, PageKeys.startObjects(timeline), generation));
        List<String> lists = objects.list(PageKeys.prewarmLists(timeline));
        stale.addAll(lists.subList(0, Math.max(0, lists.size() - 1)));
        return stale;
    }

    private static List<String> before(ObjectStore objects, String prefix, String name) throws IOException {
        return objects.list(prefix).stream()
                .filter(key -> key.compareTo(prefix + name) < 0)
                .toList();
    }
}
