package io.spg99.nodes.pageserver.integrity;

import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.pages.PageKeys;
import io.spg99.storage.snapshot.Manifest;
import io.spg99.storage.snapshot.ManifestHeads;
import io.spg99.storage.snapshot.SnapshotStore;
import io.spg99.storage.snapshot.StoredLayer;
import io.spg99.storage.snapshot.StoredTables;
import io.spg99.storage.snapshot.TableObject;
import io.spg99.storage.thread.Parallel;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks the layers and run tables that the manifests of a database name, each of them once. */
final class LayerCheck {

    /** The oldest manifest of a timeline that names an object. Later ones use no more of it. */
    record User(StoredTimeline timeline, String manifest) {

        Manifest read(ObjectStore objects) throws IOException {
            return new SnapshotStore(objects, timeline.id()).read(manifest);
        }
    }

    private final Pass pass;
    private final List<StoredTimeline> timelines;
    private final Map<String, List<User>> users = new HashMap<>();
    /** The manifests that name an object first. */
    private final Set<User> firsts = new LinkedHashSet<>();

    private Optional<User> newest = Optional.empty();

    /** @param timelines the current one first */
    LayerCheck(Pass pass, List<StoredTimeline> timelines) {
        this.pass = pass;
        this.timelines = timelines;
    }

    void add(StoredTimeline timeline, List<ManifestHeads.Head> manifests) {
        Set<String> named = new HashSet<>();
        for (ManifestHeads.Head head : manifests) {
            User user = new User(timeline, head.name());
            for (StoredObject object : head.objects()) {
                if (named.add(object.key())) {
                    users.computeIfAbsent(object.key(), key -> new ArrayList<>())
                            .add(user);
                    firsts.add(user);
                }
            }
            if (timeline.id().equals(timelines.getFirst().id())) {
                newest = Optional.of(user);
            }
        }
    }

    void run() throws IOException {
        for (User user : firsts) {
            Optional<Manifest> manifest = read(user);
            if (manifest.isEmpty()) {
                continue;
            }
            for (StoredTables tables : StoredTables.of(pass.bucket(), manifest.get())) {
                if (usersOf(tables.key()).contains(user)) {
                    check(tables);
                }
            }
            // A layer is read in parts of some megabytes, so only the short checks run at once.
            Parallel.map(
                    StoredLayer.of(pass.bucket(), manifest.get()), pass.readsAll() ? 1 : Pass.PARALLEL, this::check);
        }
    }

    private List<User> usersOf(String key) {
        return users.getOrDefault(key, List.of());
    }

    /** A collector may have deleted the manifest since it was listed. */
    private Optional<Manifest> read(User user) throws IOException {
        try {
            return Optional.of(user.read(pass.bucket()));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
    }

    private Optional<Manifest> readNewest() throws IOException {
        return newest.isPresent() ? read(newest.get()) : Optional.empty();
    }

    private String check(StoredLayer layer) throws IOException {
        String key = layer.key();
        if (!pass.isUnread(key)) {
            return key;
        }
        Optional<StoredLayer.Fault> fault = layer.check(pass.readsAll());
        if (fault.isEmpty()) {
            pass.markIntact(key);
            return key;
        }
        BitSet groups = fault.get().groups();
        List<String> files = filesIn(layer, groups, readNewest());
        Effect effect = files.isEmpty() ? Effect.NONE : Effect.DATA;
        for (User user : usersOf(key)) {
            if (effect == Effect.NONE && !filesIn(layer, groups, read(user)).isEmpty()) {
                effect = Effect.HISTORY;
            }
        }
        pass.report(
                Damage.of(key, Kind.LAYER, fault.get().problem(), effect).withFiles(files),
                tools -> new LayerRepair(tools, layer, usersOf(key)).run());
        return key;
    }

    private static List<String> filesIn(StoredLayer layer, BitSet groups, Optional<Manifest> manifest)
            throws IOException {
        return manifest.isPresent() ? layer.filesIn(groups, manifest.get()) : List.of();
    }

    /** Each timeline checks the tables that it uses, because it may use other ones than the owner. */
    private void check(StoredTables tables) throws IOException {
        String key = tables.key();
        String copy = TableObject.copyKey(key);
        pass.count(key);
        Optional<StoredTables.Fault> fault = tables.check(key);
        if (fault.isPresent()) {
            List<String> files = currentFilesOf(key);
            Effect effect =
                    !files.isEmpty() ? Effect.DATA : fault.get().files().isEmpty() ? Effect.NONE : Effect.HISTORY;
            pass.report(
                    Damage.of(key, Kind.RUN_TABLES, fault.get().problem(), effect)
                            .withFiles(files),
                    tools -> rebuild(tools, tables));
        } else if (pass.bucket().exists(copy)) {
            pass.count(copy);
            tables.check(copy)
                    .ifPresent(damaged -> pass.report(
                            Damage.of(copy, Kind.RUN_TABLES, damaged.problem(), Effect.NONE),
                            tools -> tools.restore(copy, key)));
        } else {
            pass.improve(tools -> tools.restore(copy, key));
        }
    }

    private List<String> currentFilesOf(String key) throws IOException {
        List<String> files = new ArrayList<>();
        for (StoredTables tables : readNewest()
                .map(manifest -> StoredTables.of(pass.bucket(), manifest))
                .orElse(List.of())) {
            if (tables.key().equals(key)) {
                tables.check(key).ifPresent(fault -> files.addAll(fault.files()));
            }
        }
        return files;
    }

    /** Only the timeline that wrote the object can replay it. */
    private String rebuild(RepairTools tools, StoredTables tables) throws IOException {
        List<User> all = usersOf(tables.key());
        User owner = all.stream()
                .filter(user -> user.timeline().id().equals(PageKeys.timelineOf(tables.key())))
                .findFirst()
                .orElse(all.getLast());
        byte[] content = tables.rebuild(
                tools.cache(),
                () -> tools.replays().of(owner.timeline(), owner.manifest()).reader());
        tools.replace(tables.key(), content);
        if (tables.check(tables.key()).isPresent()) {
            return "no copy has the damaged run tables, and a replay gave other ones";
        }
        tools.replace(TableObject.copyKey(tables.key()), content);
        return "rebuilt from its copy, the cache, or an older snapshot and the WAL";
    }
}
