package io.spg99.compute.placement;

import io.spg99.compute.capacity.CapacitySettings;
import io.spg99.compute.capacity.MemoryLedger;
import io.spg99.compute.capacity.Room;
import io.spg99.compute.capacity.Urgency;
import io.spg99.compute.spec.ServerProfile;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.pekko.actor.Address;

/**
 * Estimates which compute nodes have memory for a server. A node's report does not have the servers that were sent to
 * it a moment ago, so those count as claims until it does. Any thread may call it.
 */
public final class RoomHints {

    /** A node reports a change of its memory within about a second. */
    private static final Duration CLAIM_TIME = Duration.ofMillis(1500);

    /** The best comes first. */
    public enum Fit {
        NOW,
        /** The node must stop idle databases first. */
        SOON,
        /** The node reports no memory. */
        UNKNOWN,
        NO
    }

    private record Claim(Optional<Address> node, long bytes, long nanos) {}

    private final PeerNodes peers;

    /** By database ID. */
    private final Map<String, Claim> claims = new ConcurrentHashMap<>();

    public RoomHints(PeerNodes peers) {
        this.peers = peers;
    }

    /** @param node empty for this node, as in the other methods */
    public Fit fit(Optional<Address> node, long bytes, Urgency urgency) {
        return room(node).map(room -> fit(room, bytes, urgency)).orElse(Fit.UNKNOWN);
    }

    private static Fit fit(Room room, long bytes, Urgency urgency) {
        boolean first = urgency == Urgency.LOST_WRITER;
        long free = (first ? room.size() : room.limit()) - room.used();
        if (room.waiting() > 0 && !first) {
            return Fit.NO;
        }
        if (bytes <= free) {
            return Fit.NOW;
        }
        return bytes <= free + room.idle() ? Fit.SOON : Fit.NO;
    }

    /** Returns the room that a server of this profile needs, if the other nodes have this node's settings. */
    public long atStart(ServerProfile profile) {
        return settings().atStart(profile.need());
    }

    private CapacitySettings settings() {
        return peers.memoryHere().map(MemoryLedger::settings).orElse(CapacitySettings.UNLIMITED);
    }

    /** Returns the node's size, but at most the profile's memory. A node that reports none counts as large enough. */
    public long sizeFor(Optional<Address> node, ServerProfile profile) {
        long whole = profile.need().whole();
        return reported(node).map(room -> Math.min(room.size(), whole)).orElse(whole);
    }

    boolean isTooSmall(Optional<Address> node, ServerProfile profile) {
        return reported(node)
                .filter(room -> settings().isTooLarge(profile.need(), room.size()))
                .isPresent();
    }

    boolean isKeptHere(String databaseId) {
        return peers.memoryHere()
                .filter(ledger -> ledger.keepsMemoryFor(databaseId))
                .isPresent();
    }

    long left(Optional<Address> node) {
        return room(node).map(Room::left).orElse(0L);
    }

    boolean isKnown(Optional<Address> node) {
        return node.isPresent()
                ? peers.room(node.get()).isPresent()
                : peers.memoryHere().isPresent();
    }

    void claim(String databaseId, Optional<Address> node, long bytes) {
        forgetOldClaims();
        claims.put(databaseId, new Claim(node, bytes, System.nanoTime()));
    }

    void forgetClaim(String databaseId) {
        claims.remove(databaseId);
    }

    private void forgetOldClaims() {
        long now = System.nanoTime();
        claims.values().removeIf(claim -> now - claim.nanos() > CLAIM_TIME.toNanos());
    }

    private Optional<Room> room(Optional<Address> node) {
        forgetOldClaims();
        long claimed = claims.values().stream()
                .filter(claim -> claim.node().equals(node))
                .mapToLong(Claim::bytes)
                .sum();
        return reported(node).map(room -> new Room(room.size(), room.used() + claimed, room.idle(), room.waiting()));
    }

    private Optional<Room> reported(Optional<Address> node) {
        return node.isPresent() ? peers.room(node.get()) : peers.memoryHere().map(MemoryLedger::room);
    }
}
