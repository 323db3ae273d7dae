package io.spg99.snapshot.retention;

import io.spg99.base.thread.Parallel;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodec;
import io.spg99.snapshot.Pin;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InputStream;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Protects what a child timeline needs of its parent, without a lock or a clock. All methods block.
 *
 * <pre>
 * parents/&lt;child&gt;/&lt;parent&gt;                         empty; lets the child's deletion find its pins
 * timelines/&lt;parent&gt;/pins/&lt;child&gt;-seal-&lt;attempt&gt;      what one attempt of the seal reads
 * timelines/&lt;parent&gt;/pins/&lt;child&gt;-only-&lt;count&gt;-&lt;hash&gt; a limit: only these, and no WAL
 * timelines/&lt;parent&gt;/trimmed                         empty; the WAL after the base image may be deleted
 * deleted/&lt;timeline&gt;                                 the timeline is deleted
 * </pre>
 *
 * <p>A seal puts its pin, and then checks that its starting point still exists. A collector removes starting points,
 * and then lists the pins. One of the two therefore always sees the other.
 *
 * <p>The pin of a seal stays until the child needs nothing, and a limit only narrows it. If a limit replaced the pin,
 * a listing, which is not atomic, could miss both. A listing that misses a limit merely keeps more.
 */
public record Pins(ObjectStore objects) {

    /** The prefix of the markers of deleted timelines. */
    public static final String DELETED = "deleted/";

    private static final Logger LOG = LoggerFactory.getLogger(Pins.class);

    private static final Pattern NAME =
            Pattern.compile("([0-9a-f]{32})-(?:seal-[0-9A-F]{16}|only-([0-9A-F]{8})-[0-9a-f-]{36})");

    private static final Pattern TIMELINE = Pattern.compile("[0-9a-f]{32}");

    /** The result of an attempt to pin. Only {@link #PINNED} leaves a pin. */
    public enum Outcome {
        PINNED,
        /** The manifest, or the WAL after the base image, was collected. The seal must choose again. */
        GONE,
        SOURCE_DELETED,
        CHILD_DELETED
    }

    /**
     * What the children of a timeline need.
     *
     * @param children all that have a pin
     * @param sealing those of them whose pin has no limit yet
     * @param damaged a pin cannot be read, so {@code pin} is incomplete
     * @param strayLimits the keys of limits that were written after their pin was removed
     */
    public record Pinned(
            Pin pin, List<TimelineId> children, List<TimelineId> sealing, boolean damaged, List<String> strayLimits) {}

    /**
     * Pins the objects of a manifest, and its timeline's WAL from its redo point on.
     *
     * @param attempt a random number, which is new for each call
     */
    public Outcome pin(TimelineId child, Manifest source, long attempt) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, source.timeline());
        Pin pin = new Pin(store.keys(source.layers(), source.tableObjects()), Optional.of(source.walStart()));
        put(child, source.timeline(), attempt, pin);
        return confirm(child, source.timeline(), attempt, stillExists(store, source));
    }

    /** Like {@link #pin}, for a seal that replays all WAL of the source over its base image. */
    public Outcome pinImage(TimelineId child, TimelineBase source, long attempt) throws IOException {
        put(child, source.timeline(), attempt, new Pin(Set.of(), Optional.of(source.start())));
        return confirm(child, source.timeline(), attempt, beginsOnImage(source.timeline()));
    }

    private void put(TimelineId child, TimelineId parent, long attempt, Pin pin) throws IOException {
        objects.putIfAbsent(links(child) + parent, new byte[0]);
        objects.putIfAbsent(sealKey(child, parent, attempt), pin.encode());
    }

    /** It compares the content, because the name of a manifest that was withdrawn can be used again. */
    private static boolean stillExists(SnapshotStore store, Manifest source) throws IOException {
        try {
            ManifestCodec.Head head = store.readHead(SnapshotStore.name(source));
            return head.manifest().layers().equals(source.layers())
                    && head.tableObjects().equals(source.tableObjects());
        } catch (FileNotFoundException e) {
            return false;
        }
    }

    private Outcome confirm(TimelineId child, TimelineId parent, long attempt, boolean exists) throws IOException {
        Outcome outcome = exists ? Outcome.PINNED : Outcome.GONE;
        if (isDeleted(parent)) {
            outcome = Outcome.SOURCE_DELETED;
        } else if (isDeleted(child)) {
            outcome = Outcome.CHILD_DELETED;
        }
        if (outcome != Outcome.PINNED) {
            unpin(child, parent, attempt);
        }
        return outcome;
    }

    /** Removes the pin of an attempt that has not tried to put the child's origin, and never will. */
    public void unpin(TimelineId child, TimelineId parent, long attempt) throws IOException {
        objects.delete(sealKey(child, parent, attempt));
    }

    /**
     * Ends the seal: the pins of all its attempts keep only the foreign objects of the child's first manifest from now
     * on. An attempt that is still running may then miss WAL or layers. Repeating the call is harmless.
     *
     * @param first the manifest in the origin that has won
     */
    public void narrow(TimelineId parent, Manifest first) throws IOException {
        SnapshotStore store = new SnapshotStore(objects, first.timeline());
        Set<String> foreign = store.keys(first.layers(), first.tableObjects());
        foreign.removeIf(store::owns);
        limit(first.timeline(), parent, foreign);
        if (foreign.isEmpty()) {
            removeSuperseded(first.timeline(), parent);
        }
    }

    /**
     * Declares that the child will never again need more than these objects.
     *
     * @return whether the parent must be collected, and then {@link #removeSuperseded} be called. It is also true if an
     *     earlier caller crashed before it had done so
     */
    public boolean limit(TimelineId child, TimelineId parent, Set<String> needed) throws IOException {
        Keys keys = keysOf(child, parent);
        if (keys.seals().isEmpty()) {
            return !keys.limits().isEmpty();
        }
        if (!keys.limits().isEmpty() && count(keys.limits().getFirst()) <= needed.size()) {
            return keys.limits().size() > 1 || keys.needsNothing();
        }
        byte[] content = new Pin(needed, Optional.empty()).encode();
        String name = "%s-only-%08X-%s".formatted(child, needed.size(), UUID.nameUUIDFromBytes(content));
        objects.putIfAbsent(pins(parent) + name, content);
        return true;
    }

    /** Removes all limits but the narrowest, and the whole pin if the child needs nothing. */
    public void removeSuperseded(TimelineId child, TimelineId parent) throws IOException {
        Keys keys = keysOf(child, parent);
        boolean all = keys.needsNothing() || keys.seals().isEmpty();
        for (String key : all ? keys.seals() : List.<String>of()) {
            objects.delete(key);
        }
        for (String key : keys.limits().reversed()) {
            if (all || !key.equals(keys.limits().getFirst())) {
                objects.delete(key);
            }
        }
    }

    /**
     * Lists and reads the pins that a timeline's children have put.
     *
     * @param parallel the most requests at once
     */
    public Pinned on(TimelineId parent, int parallel) throws IOException {
        Map<String, Keys> byChild = new TreeMap<>();
        boolean damaged = false;
        for (String key : objects.list(pins(parent))) {
            Matcher name = NAME.matcher(key.substring(pins(parent).length()));
            if (name.matches()) {
                byChild.computeIfAbsent(name.group(1), child -> new Keys()).add(key);
            } else {
                LOG.error("nothing is deleted that an unknown kind of pin may need: object={}", key);
                damaged = true;
            }
        }
        List<String> stray = new ArrayList<>();
        List<TimelineId> children = new ArrayList<>();
        List<TimelineId> sealing = new ArrayList<>();
        List<Keys> pinned = new ArrayList<>();
        byChild.forEach((child, keys) -> {
            if (keys.seals().isEmpty()) {
                stray.addAll(keys.limits());
                return;
            }
            pinned.add(keys);
            children.add(new TimelineId(child));
            if (keys.limits().isEmpty()) {
                sealing.add(new TimelineId(child));
            }
        });
        Pin all = Pin.NOTHING;
        for (Optional<Pin> pin : Parallel.map(pinned, parallel, this::readUnlessDamaged)) {
            all = all.and(pin.orElse(Pin.NOTHING));
            damaged |= pin.isEmpty();
        }
        return new Pinned(all, children, sealing, damaged, stray);
    }

    /** Returns what one child's pin keeps. */
    public Pin of(TimelineId child, TimelineId parent) throws IOException {
        Keys keys = keysOf(child, parent);
        return keys.seals().isEmpty() ? Pin.NOTHING : read(keys);
    }

    private Optional<Pin> readUnlessDamaged(Keys keys) throws IOException {
        try {
            return Optional.of(read(keys));
        } catch (CorruptSnapshotException e) {
            LOG.error("nothing is deleted that a damaged pin may need: {}", e.getMessage());
            return Optional.empty();
        }
    }

    private Pin read(Keys keys) throws IOException {
        if (keys.needsNothing()) {
            return Pin.NOTHING;
        }
        Optional<Pin> limit =
                keys.limits().isEmpty() ? Optional.empty() : read(keys.limits().getFirst());
        if (limit.isPresent()) {
            return limit.get();
        }
        Pin all = Pin.NOTHING;
        for (String key : keys.seals()) {
            all = all.and(read(key).orElse(Pin.NOTHING));
        }
        return all;
    }

    private Optional<Pin> read(String key) throws IOException {
        try (InputStream in = objects.open(key)) {
            return Optional.of(Pin.decode(key, in.readAllBytes()));
        } catch (FileNotFoundException e) {
            return Optional.empty();
        }
    }

    /**
     * Makes the pin of a child whose seal has ended keep these objects, after a part of the pin was lost. The pin of a
     * seal goes first, because a collector deletes a limit without one.
     */
    public void restore(TimelineId child, TimelineId parent, Set<String> needed) throws IOException {
        put(child, parent, 0, new Pin(needed, Optional.empty()));
        limit(child, parent, needed);
    }

    /** Returns true if the child's pin can be read and keeps all these objects. */
    public boolean keeps(TimelineId child, TimelineId parent, Set<String> objectKeys) throws IOException {
        return keptBy(keysOf(child, parent)).containsAll(objectKeys);
    }

    private Set<String> keptBy(Keys keys) throws IOException {
        return keys.seals().isEmpty()
                ? Set.of()
                : readUnlessDamaged(keys).map(Pin::objects).orElse(Set.of());
    }

    /** Makes a pin keep more objects. Only a copy of a bucket does that, in which no collector runs meanwhile. */
    public void widen(TimelineId child, TimelineId parent, Set<String> more) throws IOException {
        Keys before = keysOf(child, parent);
        Set<String> needed = new HashSet<>(keptBy(before));
        needed.addAll(more);
        put(child, parent, UUID.randomUUID().getLeastSignificantBits(), new Pin(needed, Optional.empty()));
        for (String key : before.seals()) {
            objects.delete(key);
        }
        for (String key : before.limits().reversed()) {
            objects.delete(key);
        }
        limit(child, parent, needed);
    }

    /** Returns the timelines on which the child may have a pin: none for a timeline that no seal has made. */
    public List<TimelineId> parentsOf(TimelineId child) throws IOException {
        return timelines(links(child));
    }

    /** Returns whether the timeline can still be cut before its first manifest, by replay over its base image. */
    public boolean beginsOnImage(TimelineId timeline) throws IOException {
        return !objects.exists(trimmed(timeline)) && parentsOf(timeline).isEmpty();
    }

    /** Makes every later {@link #pinImage} fail, as the deletion of a manifest does for {@link #pin}. */
    void giveUpImage(TimelineId timeline) throws IOException {
        objects.putIfAbsent(trimmed(timeline), new byte[0]);
    }

    /** Returns true from the beginning of a timeline's deletion until at least an hour after it. */
    public boolean isDeleted(TimelineId timeline) throws IOException {
        return objects.exists(DELETED + timeline);
    }

    /** Returns the timelines whose IDs follow this prefix in a key. */
    public List<TimelineId> timelines(String prefix) throws IOException {
        return objects.list(prefix).stream()
                .map(key -> key.substring(prefix.length()))
                .filter(name -> TIMELINE.matcher(name).matches())
                .map(TimelineId::new)
                .toList();
    }

    /** The keys of one child's pin. The narrowest limit is the first. */
    private record Keys(List<String> seals, List<String> limits) {

        Keys() {
            this(new ArrayList<>(), new ArrayList<>());
        }

        void add(String key) {
            (key.contains("-only-") ? limits : seals).add(key);
        }

        boolean needsNothing() {
            return !limits.isEmpty() && count(limits.getFirst()) == 0;
        }
    }

    private Keys keysOf(TimelineId child, TimelineId parent) throws IOException {
        Keys keys = new Keys();
        objects.list(pins(parent) + child).stream()
                .filter(key ->
                        NAME.matcher(key.substring(pins(parent).length())).matches())
                .forEach(keys::add);
        return keys;
    }

    private static long count(String limit) {
        int start = limit.indexOf("-only-") + "-only-".length();
        return Long.parseLong(limit, start, start + 8, 16);
    }

    private static String sealKey(TimelineId child, TimelineId parent, long attempt) {
        return pins(parent) + "%s-seal-%016X".formatted(child, attempt);
    }

    public static String pins(TimelineId parent) {
        return "timelines/" + parent + "/pins/";
    }

    public static String links(TimelineId child) {
        return "parents/" + child + "/";
    }

    private static String trimmed(TimelineId timeline) {
        return "timelines/" + timeline + "/trimmed";
    }
}
