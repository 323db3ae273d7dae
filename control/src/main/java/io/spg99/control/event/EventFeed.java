package io.spg99.control.event;

import io.spg99.base.thread.Delay;
import io.spg99.catalog.record.EventRows;
import io.spg99.catalog.record.EventRows.Row;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the events from the catalog once for all followers on this node, and only while there is a follower. A follower
 * that is far behind reads the catalog itself until it has caught up.
 */
final class EventFeed {

    private static final Logger LOG = LoggerFactory.getLogger(EventFeed.class);

    /** The most events in one reply, and in one poll of the catalog. */
    static final int AT_ONCE = 100;

    /** The number of events kept in memory. It covers the usual lag of a follower, and takes less than 1 MB. */
    private static final int KEPT = 1000;

    /** The time between two polls of the catalog. */
    private static final Duration POLL = Duration.ofMillis(250);

    /** A waiting client gets a reply after this many polls, even without events, so one that has left is released. */
    private static final int MOST_POLLS = 40;

    private final EventRows events;

    /** The newest events, in order: every one after number {@link #floor}, up to {@link #newest}. */
    private final Deque<Row> recent = new ArrayDeque<>();

    private long floor;
    private long newest;
    private boolean polling;

    /** The number of polls since the last reply to a client. */
    private int polls;

    /** Clients that have received all events wait for this. */
    private CompletableFuture<Void> next = new CompletableFuture<>();

    /** Whether a client waits for {@link #next}. */
    private boolean awaited;

    EventFeed(EventRows events) {
        this.events = events;
    }

    /**
     * Returns some events after number {@code last} as soon as there are any, or none after {@link #MOST_POLLS} polls.
     */
    CompletionStage<List<Row>> after(long last) {
        synchronized (this) {
            if (!polling) {
                polling = true;
                polls = 0;
                poll();
            }
            if (last >= floor) {
                List<Row> rows = recentAfter(last);
                if (!rows.isEmpty()) {
                    return CompletableFuture.completedStage(rows);
                }
                awaited = true;
                return next.thenApply(happened -> recentAfter(last));
            }
        }
        return events.after(last, AT_ONCE)
                .thenCompose(rows -> rows.isEmpty() ? after(floor()) : CompletableFuture.completedStage(rows));
    }

    private synchronized long newest() {
        return newest;
    }

    private synchronized long floor() {
        return floor;
    }

    private synchronized List<Row> recentAfter(long last) {
        return recent.stream().filter(row -> row.id() > last).limit(AT_ONCE).toList();
    }

    /**
     * Takes the number of the newest event when a client begins to follow, so that events from a time without followers
     * are not read.
     */
    synchronized void reached(long last) {
        if (!polling && last > newest) {
            recent.clear();
            floor = last;
            newest = last;
        }
    }

    private void poll() {
        events.after(newest(), AT_ONCE).whenComplete((rows, failure) -> {
            if (failure != null) {
                LOG.debug("events not read, tried again: {}", failure.toString());
            }
            List<Row> found = failure == null ? rows : List.of();
            if (took(found)) {
                Delay.of(found.size() == AT_ONCE ? Duration.ZERO : POLL).run(this::poll);
            }
        });
    }

    /** Stores the polled events, and returns true if the polling continues. */
    private boolean took(List<Row> rows) {
        CompletableFuture<Void> over;
        synchronized (this) {
            for (Row row : rows) {
                recent.add(row);
                newest = row.id();
                if (recent.size() > KEPT) {
                    floor = recent.remove().id();
                }
            }
            polls++;
            if (rows.isEmpty() && polls < MOST_POLLS) {
                return true;
            }
            polls = 0;
            if (!awaited) {
                polling = false;
                return false;
            }
            awaited = false;
            over = next;
            next = new CompletableFuture<>();
        }
        over.complete(null);
        return true;
    }
}
