package io.spg99.pageserver.integrity;

import io.spg99.snapshot.ObjectBytes;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.damage.StoredTables;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectRange;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Stores a damaged object of run tables again, with each table from the first source that has it.
 *
 * @param timelines those of the database that is being repaired
 * @param users the object as each manifest uses it
 */
record TablesRepair(RepairTools tools, List<StoredTimeline> timelines, List<StoredTables> users) {

    String run(String key) throws IOException {
        byte[] content = StoredTables.merge(key, users, List.of(tools.cache()));
        String obstacle = "a replay does not give them";
        boolean copied = hasAll(content);
        try {
            if (!copied) {
                content = withReplay(key, ReplayTarget.of(tools.bucket(), timelines, key));
            }
        } catch (InterruptedIOException e) {
            throw e;
        } catch (IOException e) {
            obstacle = String.valueOf(e.getMessage());
        }
        if (hasAll(content)) {
            tools.replace(key, content);
            tools.replace(TableObject.copyKey(key), content);
            return copied ? "rebuilt from its copy or the cache" : RepairTools.REPLAYED;
        }
        for (StoredTables user : users) {
            if (user.gainsFrom(content, key)) {
                tools.replace(key, content);
            }
        }
        return tools.stored().contains(key)
                ? "rebuilt in part: it is stored with some of the damaged run tables; no copy has the others, and "
                        + obstacle
                : "not rebuilt: no copy has the damaged run tables, and " + obstacle;
    }

    private boolean hasAll(byte[] content) {
        return users.stream().allMatch(user -> user.areIn(content));
    }

    private byte[] withReplay(String key, ReplayTarget target) throws IOException {
        List<ObjectBytes> places = new ArrayList<>(List.of(tools.cache()));
        target.find(
                        tools,
                        made -> StoredTables.of(tools.bucket(), made).stream()
                                .filter(users.getFirst()::resembles)
                                .map(StoredTables::key))
                .ifPresent(same -> places.add(
                        range -> same.place().readAtMost(new ObjectRange(same.key(), range.offset(), range.length()))));
        byte[] content = StoredTables.merge(key, users, places);
        Optional<StoredTables> ofTarget = StoredTables.find(tools.bucket(), target.manifest(), key);
        if (ofTarget.isPresent() && !ofTarget.get().areIn(content)) {
            ofTarget.get().fillIn(content, target.replay(tools));
        }
        return content;
    }
}
