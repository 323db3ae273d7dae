package io.spg99.base.fair;

import java.time.Instant;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides whose work runs next. That is the tenant with the least running work, and among equals the one that has waited
 * longest since its last turn. The same rule then chooses one of that tenant's databases. Nobody starves, because a
 * tenant whose work has ended comes before all that arrive later. It is not thread-safe.
 */
public final class FairQueue<T> {

    record Position(Instant since, long number) {}

    private static final Comparator<Position> EARLIEST =
            Comparator.comparing(Position::since).thenComparingLong(Position::number);

    /** One piece of work, from {@link #add} until {@link #remove}. */
    public final class Entry extends Node {

        private final T item;

        private Entry(Group database, Position position, T item) {
            super(database, position);
            this.item = item;
        }

        public T item() {
            return item;
        }

        /** Takes the work out of the queue, or ends its turn. It is harmless to call this again. */
        public void remove() {
            count(-waiting, -running);
        }
    }

    /** An entry, or a group of them. Its parent lists it as long as it has waiting work. */
    class Node {

        final @Nullable Group parent;
        Position position;
        int waiting;
        int running;

        Node(@Nullable Group parent, Position position) {
            this.parent = parent;
            this.position = position;
        }

        void count(int moreWaiting, int moreRunning) {
            if (moreWaiting == 0 && moreRunning == 0) {
                return;
            }
            waiting += moreWaiting;
            running += moreRunning;
            if (parent != null) {
                parent.onChanged(this);
                parent.count(moreWaiting, moreRunning);
            }
        }
    }

    /** A database, a tenant, or the whole queue. It is forgotten with its last entry. */
    final class Group extends Node {

        final String name;
        final Map<String, Group> parts = new HashMap<>();
        final NavigableMap<Position, Node> line = new TreeMap<>(EARLIEST);

        Group(@Nullable Group parent, Position position, String name) {
            super(parent, position);
            this.name = name;
        }

        Group part(String partName, Position arrival) {
            Group part = parts.computeIfAbsent(partName, absent -> new Group(this, arrival, partName));
            if (part.waiting == 0) {
                part.position = arrival;
            }
            return part;
        }

        void onChanged(Node child) {
            if (child.waiting > 0) {
                line.put(child.position, child);
            } else {
                line.remove(child.position, child);
            }
            if (child.waiting + child.running == 0 && child instanceof FairQueue<?>.Group part) {
                parts.remove(part.name);
            }
        }

        void moveToEnd(Node child) {
            line.remove(child.position, child);
            child.position = new Position(latest, numbers++);
        }
    }

    private final Group all = new Group(null, new Position(Instant.MIN, 0), "");
    private Instant latest = Instant.MIN;
    private long numbers;

    public Entry add(Requester requester, T item) {
        return add(requester, latest, item);
    }

    /** @param since when the work was first wanted, which counts instead of its arrival here */
    public Entry add(Requester requester, Instant since, T item) {
        latest = since.isAfter(latest) ? since : latest;
        Position arrival = new Position(since, numbers++);
        Entry entry =
                new Entry(all.part(requester.tenant(), arrival).part(requester.database(), arrival), arrival, item);
        entry.count(1, 0);
        return entry;
    }

    /** Returns the work whose turn it is, which counts as running from now on. */
    public Optional<Entry> next() {
        return next(any -> true);
    }

    /** @param mayRun gets the item that is next for a tenant. If it refuses, that tenant keeps its position */
    public Optional<Entry> next(Predicate<T> mayRun) {
        Optional<Entry> next = first(all, mayRun);
        next.ifPresent(entry -> {
            for (Group group = entry.parent; group != null && group.parent != null; group = group.parent) {
                group.parent.moveToEnd(group);
            }
            entry.count(-1, 1);
        });
        return next;
    }

    /** Few groups have running work, so the search ends early. */
    @SuppressWarnings("unchecked") // All nodes belong to this queue.
    private Optional<Entry> first(Node node, Predicate<T> mayRun) {
        if (!(node instanceof FairQueue<?>.Group)) {
            return Optional.of((Entry) node);
        }
        Optional<Entry> best = Optional.empty();
        int least = Integer.MAX_VALUE;
        for (Node child : ((Group) node).line.values()) {
            if (child.running < least) {
                Optional<Entry> found = first(child, any -> true).filter(entry -> mayRun.test(entry.item));
                if (found.isPresent()) {
                    best = found;
                    least = child.running;
                }
            }
            if (least == 0) {
                break;
            }
        }
        return best;
    }

    /** Removes the last work of the database with the most waiting work, in the tenant with the most. Some must wait. */
    @SuppressWarnings("unchecked") // All nodes belong to this queue.
    T removeFromLongest() {
        Node node = all;
        while (node instanceof FairQueue<?>.Group) {
            node = Collections.max(
                    ((Group) node).line.values(),
                    Comparator.<Node>comparingInt(child -> child.waiting)
                            .thenComparing(child -> child.position, EARLIEST));
        }
        Entry entry = (Entry) node;
        entry.remove();
        return entry.item;
    }

    public int waiting() {
        return all.waiting;
    }

    public int running() {
        return all.running;
    }

    int runningOf(String tenant) {
        Group group = all.parts.get(tenant);
        return group == null ? 0 : group.running;
    }

    /** Counts a tenant's waiting and running work. */
    public int sizeOf(String tenant) {
        Group group = all.parts.get(tenant);
        return group == null ? 0 : group.waiting + group.running;
    }
}
