package io.spg99.safekeeper.store;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.log.FreeSpace;
import io.spg99.safekeeper.store.Seats.Holder;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Decides whether this data directory (a "store") holds its Safekeeper ID (a "seat"). It makes every decision of
 * {@link StoreSeat}, without an actor or a clock, and writes each decision to disk before returning it.
 *
 * <pre>
 * this store   its ID                       result
 * held the ID  is still its own             it holds the ID
 *              now belongs to another       it is replaced, permanently
 * is new       has never been held          it takes the ID once one other Safekeeper agrees
 *              has a holder that answers    it waits
 *              has a holder that is silent  it claims the ID for the next turn if both other Safekeepers have all
 *                                           timelines, and holds it once both have written the claim to disk
 * </pre>
 *
 * <p>A replacement needs both other Safekeepers, so that every quorum that includes the former store also includes a
 * Safekeeper that knows of its replacement.
 */
final class MemberIdClaim {

    /** The state of the claim. */
    sealed interface Standing {

        /** @param name the name under which the store answers */
        record Seated(SafekeeperId name) implements Standing {}

        record Waiting(String why) implements Standing {}

        record Replaced(SafekeeperId by) implements Standing {}
    }

    /** The latest report of another store. */
    private record PeerReport(Seats seats, boolean lacks, long at) {}

    /** A running store answers sooner than this. */
    static final Duration SILENCE = Duration.ofSeconds(3);

    private static final SecureRandom RANDOM = new SecureRandom();

    private static final int NAME_BYTES = 4;

    private final Path directory;
    private final SafekeeperId seat;
    private final boolean atOnce;
    private final long began;

    /** The key is the name of the store. */
    private final Map<String, PeerReport> reports = new HashMap<>();

    /** The address of each store's node, by the name of the store. It is only used in messages. */
    private final Map<String, String> nodes = new HashMap<>();

    private volatile StoreFile.Content content;

    private MemberIdClaim(Path directory, SafekeeperId seat, boolean atOnce, long now, StoreFile.Content content) {
        this.directory = directory;
        this.seat = seat;
        this.atOnce = atOnce;
        this.began = now;
        this.content = content;
    }

    /**
     * Reads the identity of the directory. A directory without one gets a new, random name. If such a directory has
     * timelines, an earlier version used it, and it holds the ID.
     *
     * @param used   whether the directory has timelines
     * @param atOnce whether to take the ID of a silent store even while another store is being refilled
     * @param now    in nanoseconds
     * @throws IOException also if the directory was used in another group
     */
    static MemberIdClaim open(
            Path directory, SafekeeperGroup group, SafekeeperId seat, boolean used, boolean atOnce, long now)
            throws IOException {
        if (!StoreFile.isIn(directory)) {
            byte[] name = new byte[NAME_BYTES];
            RANDOM.nextBytes(name);
            String store = HexFormat.of().formatHex(name);
            Seats seats = used ? Seats.NONE.with(new Holder(seat, 1, store, true)) : Seats.NONE;
            StoreFile.write(
                    directory, new StoreFile.Content(store, used ? 1 : 0, seats, used ? SafekeeperGroup.FIRST : group));
        }
        StoreFile.Content content = StoreFile.read(directory);
        if (content.seated() == 0 && !used && !content.groupOrFirst().equals(group)) {
            // It has never served, so the operator may still correct its group. It joins that one as a new directory.
            content = new StoreFile.Content(content.store(), 0, Seats.NONE, group);
            StoreFile.write(directory, content);
        }
        if (!content.groupOrFirst().equals(group)) {
            throw new IOException(
                    "%s belongs to Safekeeper group %s: set safekeeper.group to that number, or use an empty directory for group %s"
                            .formatted(directory, content.groupOrFirst(), group));
        }
        return new MemberIdClaim(directory, seat, atOnce, now, content);
    }

    SafekeeperGroup group() {
        return content.groupOrFirst();
    }

    /** Blocks. */
    boolean isDiskFull() {
        return FreeSpace.measure(directory.toFile()) != FreeSpace.Level.ENOUGH;
    }

    /** Returns the free space on the directory's disk. Blocks. */
    long freeBytes() {
        return directory.toFile().getUsableSpace();
    }

    SafekeeperId seat() {
        return seat;
    }

    String store() {
        return content.store();
    }

    /** Any thread may call this. */
    Seats seats() {
        return content.seats();
    }

    /** The name under which this store answers if it holds the ID. Any thread may call this. */
    SafekeeperId name() {
        return own().filter(this::isMe).map(Holder::name).orElse(seat);
    }

    private Optional<Holder> own() {
        return content.seats().of(seat);
    }

    private boolean isMe(Holder holder) {
        return holder.store().equals(content.store());
    }

    private void write(int seated, Seats seats) throws IOException {
        StoreFile.Content next = new StoreFile.Content(content.store(), seated, seats, group());
        if (!next.equals(content)) {
            StoreFile.write(directory, next);
            content = next;
        }
    }

    /** Records what another store reports to have on its disk. */
    void hear(String store, Seats theirs, boolean lacks, long now) throws IOException {
        write(content.seated(), content.seats().merge(theirs));
        reports.put(store, new PeerReport(theirs, lacks, now));
    }

    /** Records the address of the node that a store runs on. */
    void locate(String store, String node) {
        nodes.put(store, node);
    }

    private String nodeOf(String store) {
        return nodes.getOrDefault(store, "an unknown node");
    }

    /** Records that this store has received all timelines. */
    void setWhole() throws IOException {
        Optional<Holder> own = own().filter(this::isMe);
        if (own.isPresent()) {
            Holder it = own.get();
            write(content.seated(), content.seats().with(new Holder(seat, it.turn(), it.store(), true)));
        }
    }

    boolean isWhole() {
        return own().filter(this::isMe).filter(Holder::whole).isPresent();
    }

    /** Returns the state of the claim, after advancing it by one step if that is possible. */
    Standing look(long now) throws IOException {
        Optional<Holder> own = own();
        if (content.seated() > 0) {
            if (own.isPresent() && !isMe(own.get())) {
                return new Standing.Replaced(own.get().name());
            }
            // If this store was replaced meanwhile, it will soon be told. Until then it does no harm, because the
            // other Safekeepers name its successor.
            return new Standing.Seated(name());
        }
        if (reports.isEmpty()) {
            return new Standing.Waiting("no other Safekeeper is reachable");
        }
        if (own.isEmpty()) {
            return claim(1);
        }
        return isMe(own.get()) ? confirm(own.get()) : replace(own.get(), now);
    }

    private Standing claim(int turn) throws IOException {
        write(0, content.seats().with(new Holder(seat, turn, content.store(), false)));
        return new Standing.Waiting("claiming its ID, in round " + turn);
    }

    /**
     * The first holder of an ID needs only one other store to agree: a later claimant can then no longer find two
     * stores that know of no holder.
     */
    private Standing confirm(Holder mine) throws IOException {
        int agree = 0;
        for (Holder other : others()) {
            PeerReport report = reports.get(other.store());
            Optional<Holder> theirs =
                    report == null ? Optional.empty() : report.seats().of(seat);
            if (theirs.filter(mine::isSameAs).isPresent()) {
                agree++;
            } else if (theirs.isPresent() && theirs.get().turn() == mine.turn()) {
                return contested(mine, theirs.get());
            }
        }
        if (agree < (mine.turn() == 1 ? 1 : SafekeeperId.ALL.size() - 1)) {
            return new Standing.Waiting("both other Safekeepers must first record it as the holder of this ID");
        }
        write(mine.turn(), content.seats());
        return new Standing.Seated(mine.name());
    }

    /** Two new stores claimed the same turn: one of them claims the next turn, and the other finds the ID held. */
    private Standing contested(Holder mine, Holder theirs) throws IOException {
        if (mine.turn() > 1 && mine.store().compareTo(theirs.store()) > 0) {
            return claim(mine.turn() + 1);
        }
        write(0, content.seats().with(theirs));
        return new Standing.Waiting("another Safekeeper has claimed this ID");
    }

    private Standing replace(Holder former, long now) throws IOException {
        if (now - began < SILENCE.toNanos()) {
            return new Standing.Waiting("checking whether the previous Safekeeper with this ID is still running");
        }
        if (isThere(former, now)) {
            return new Standing.Waiting(
                    ("another Safekeeper with this ID is still running on %s, and this one is on %s; give each machine"
                                    + " its own safekeeper.id or safekeeper.group, or stop the other one if this one replaces it")
                            .formatted(nodeOf(former.store()), nodeOf(store())));
        }
        List<Holder> others = others();
        for (SafekeeperId id : SafekeeperId.ALL) {
            if (!id.equals(seat)
                    && others.stream().noneMatch(other -> other.seat().equals(id) && isThere(other, now))) {
                return new Standing.Waiting(
                        id + " is unreachable, and both other Safekeepers must confirm a replacement");
            }
        }
        Optional<Holder> lacking =
                others.stream().filter(other -> !other.whole() || lacks(other)).findFirst();
        if (lacking.isPresent() && !atOnce) {
            return new Standing.Waiting(lacking.get().seat()
                    + " must first copy all databases from the others; the previous Safekeeper with this ID"
                    + " may be needed for that, so restart it if this takes long");
        }
        return claim(former.turn() + 1);
    }

    private List<Holder> others() {
        return content.seats().holders().stream()
                .filter(holder -> !holder.seat().equals(seat))
                .toList();
    }

    private boolean lacks(Holder holder) {
        PeerReport report = reports.get(holder.store());
        return report != null && report.lacks();
    }

    private boolean isThere(Holder holder, long now) {
        PeerReport report = reports.get(holder.store());
        return report != null && now - report.at() < SILENCE.toNanos();
    }
}
