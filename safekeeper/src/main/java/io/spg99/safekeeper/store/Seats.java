package io.spg99.safekeeper.store;

import io.spg99.storage.safekeeper.SafekeeperId;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * The assignment of the three Safekeeper IDs ("seats") to data directories ("stores"), as one Safekeeper knows it.
 * {@link #merge} keeps the later holder of each ID, so all Safekeepers converge whatever the order of their messages.
 */
public record Seats(List<Holder> holders) {

    static final Seats NONE = new Seats(List.of());

    /**
     * @param turn  how many stores have had the seat, this one included
     * @param store the one that has it
     * @param whole it has had everything that the two others have
     */
    public record Holder(SafekeeperId seat, int turn, String store, boolean whole) {

        SafekeeperId name() {
            return seat.store(turn, store);
        }

        boolean isSameAs(Holder other) {
            return seat.equals(other.seat) && turn == other.turn && store.equals(other.store);
        }
    }

    public Seats {
        holders = holders.stream().sorted(Comparator.comparing(Holder::seat)).toList();
    }

    Optional<Holder> of(SafekeeperId seat) {
        return holders.stream().filter(holder -> holder.seat().equals(seat)).findFirst();
    }

    /** Returns the names of the holders, as a promise lists them. */
    List<SafekeeperId> names() {
        return holders.stream().map(Holder::name).toList();
    }

    Seats with(Holder next) {
        List<Holder> all = new ArrayList<>(holders);
        all.removeIf(holder -> holder.seat().equals(next.seat()));
        all.add(next);
        return new Seats(all);
    }

    /** If two stores claim the same turn, the known one stays, and a later turn decides between them. */
    Seats merge(Seats other) {
        Seats merged = this;
        for (Holder theirs : other.holders) {
            Optional<Holder> ours = of(theirs.seat());
            if (ours.isEmpty()
                    || theirs.turn() > ours.get().turn()
                    || (theirs.isSameAs(ours.get()) && theirs.whole())) {
                merged = merged.with(theirs);
            }
        }
        return merged;
    }
}
