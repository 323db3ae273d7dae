package io.spg99.pageserver.integrity;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.DamageMarks;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.TableObject;
import io.spg99.snapshot.damage.StoredLayer;
import io.spg99.snapshot.damage.StoredTables;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.ObjectUser;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Checks the layers and run tables that the manifests of a database name, each of them once. */
final class LayerCheck {

    private final VerificationPass pass;
    private final List<StoredTimeline> timelines;
    private final Map<String, Set<ObjectUser>> users = new HashMap<>();

    /** The manifests that name an object first. */
    private final Set<ObjectUser> firsts = new LinkedHashSet<>();

    /** A marked layer is read even by a pass that reads no others. */
    private final Set<String> marked = new HashSet<>();

    private Optional<ObjectUser> newest = Optional.empty();

    /** @param timelines the current one first */
    LayerCheck(VerificationPass pass, List<StoredTimeline> timelines) {
        this.pass = pass;
        this.timelines = timelines;
    }

    void add(StoredTimeline timeline, List<ManifestHeads.Head> manifests) {
        ObjectUser.in(timeline.id(), manifests).forEach(this::add);
        if (timeline.id().equals(timelines.getFirst().id()) && !manifests.isEmpty()) {
            newest = Optional.of(
                    new ObjectUser(timeline.id(), manifests.getLast().name()));
        }
    }

    /** Adds what branches need of a timeline's objects, because only a repair of this database can replay those. */
    void addBranchesOf(StoredTimeline timeline) throws IOException {
        ObjectUser.ofObjectsOf(pass.bucket(), timeline.id()).forEach((key, all) -> all.forEach(user -> add(key, user)));
    }

    private void add(String key, ObjectUser user) {
        users.computeIfAbsent(key, first -> new LinkedHashSet<>()).add(user);
        firsts.add(user);
    }

    void run() throws IOException {
        if (!pass.readsAll()) {
            for (TimelineId owner :
                    users.keySet().stream().map(PageKeys::timelineOf).distinct().toList()) {
                marked.addAll(DamageMarks.in(pass.bucket().list(new SnapshotStore(pass.bucket(), owner).layers())));
            }
        }
        for (ObjectUser user : firsts) {
            Optional<Manifest> manifest = user.read(pass.bucket());
            if (manifest.isEmpty()) {
                continue;
            }
            for (StoredTables tables : StoredTables.of(pass.bucket(), manifest.get())) {
                if (usersOf(tables.key()).contains(user)) {
                    check(tables, user);
                }
            }
            // A layer is read in parts of some megabytes, so only the short checks run at once.
            Parallel.map(
                    StoredLayer.of(pass.bucket(), manifest.get()),
                    pass.readsAll() ? 1 : VerificationPass.PARALLEL,
                    this::check);
        }
    }

    private Set<ObjectUser> usersOf(String key) {
        return users.getOrDefault(key, Set.of());
    }

    private boolean isOwn(ObjectUser user) {
        return timelines.stream().anyMatch(timeline -> timeline.id().equals(user.timeline()));
    }

    private Optional<Manifest> readNewest() throws IOException {
        return newest.isPresent() ? newest.get().read(pass.bucket()) : Optional.empty();
    }

    private String check(StoredLayer layer) throws IOException {
        String key = layer.key();
        if (!users.containsKey(key) || !pass.isUnread(key)) {
            return key;
        }
        StoredLayer.State state = layer.state(pass.readsAll() || marked.contains(key));
        if (state.isComplete()) {
            pass.markIntact(key);
            return key;
        }
        List<String> files = filesIn(layer, state, readNewest());
        List<ObjectUser> affected = new ArrayList<>();
        for (ObjectUser user : usersOf(key)) {
            if (!filesIn(layer, state, user.read(pass.bucket())).isEmpty()) {
                affected.add(user);
            }
        }
        if (state.fault().isPresent() || !files.isEmpty() || !affected.isEmpty()) {
            pass.report(
                    damage(key, Kind.LAYER, state.problem(), files, affected),
                    tools -> new LayerRepair(tools, timelines, layer, allUsers(key)).run());
        }
        return key;
    }

    /**
     * @param files those that the newest snapshot cannot read
     * @param affected the users that need a damaged part
     */
    private Damage damage(String key, Kind kind, String problem, List<String> files, List<ObjectUser> affected) {
        if (!files.isEmpty()) {
            return Damage.of(key, kind, problem, Effect.DATA).withFiles(files);
        }
        return affected.stream().anyMatch(this::isOwn)
                ? Damage.of(key, kind, problem, Effect.HISTORY)
                : Damage.of(
                        key,
                        kind,
                        affected.isEmpty() ? problem : problem + ", which only branches notice",
                        Effect.NONE);
    }

    /** The repair of a branch must also respect what its parent and the other branches need. */
    private List<Manifest> allUsers(String key) throws IOException {
        Set<ObjectUser> all = new LinkedHashSet<>(usersOf(key));
        all.addAll(
                ObjectUser.ofObjectsOf(pass.bucket(), PageKeys.timelineOf(key)).getOrDefault(key, List.of()));
        newest.ifPresent(all::add);
        return ObjectUser.read(pass.bucket(), all);
    }

    private static List<String> filesIn(StoredLayer layer, StoredLayer.State state, Optional<Manifest> manifest)
            throws IOException {
        return manifest.isPresent()
                ? List.copyOf(layer.lostBlocks(state, manifest.get()).keySet())
                : List.of();
    }

    /** Each timeline checks the tables that it uses, because it may use other ones than the owner. */
    private void check(StoredTables tables, ObjectUser user) throws IOException {
        String key = tables.key();
        String copy = TableObject.copyKey(key);
        pass.count(key);
        Optional<StoredTables.Fault> fault = tables.check(key);
        if (fault.isPresent()) {
            List<ObjectUser> affected = fault.get().files().isEmpty() ? List.of() : List.of(user);
            pass.report(
                    damage(key, Kind.RUN_TABLES, fault.get().problem(), currentFilesOf(key), affected),
                    tools -> rebuild(tools, tables));
        } else if (pass.bucket().exists(copy)) {
            pass.count(copy);
            tables.check(copy)
                    .ifPresent(damaged ->
                            pass.report(Damage.of(copy, Kind.RUN_TABLES, damaged.problem(), Effect.NONE), tools -> {
                                tools.replace(copy, StoredTables.merge(copy, List.of(tables), List.of()));
                                return "restored from " + key;
                            }));
        } else {
            pass.improve(tools -> tools.restore(copy, key));
        }
    }

    private List<String> currentFilesOf(String key) throws IOException {
        Optional<StoredTables> tables =
                readNewest().flatMap(manifest -> StoredTables.find(pass.bucket(), manifest, key));
        return tables.isPresent()
                ? tables.get().check(key).map(StoredTables.Fault::files).orElse(List.of())
                : List.of();
    }

    private String rebuild(RepairTools tools, StoredTables tables) throws IOException {
        List<StoredTables> all = new ArrayList<>(List.of(tables));
        for (Manifest user : allUsers(tables.key())) {
            StoredTables.find(pass.bucket(), user, tables.key()).ifPresent(all::add);
        }
        return new TablesRepair(tools, timelines, all).run(tables.key());
    }
}
