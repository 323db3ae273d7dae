package io.spg99.compute.generation;

import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.PriorityQueue;
import java.util.Queue;

/**
 * Starts of a node's generations, so many at one time, first come first served. When many databases are wanted at once each would
 * otherwise slow down all others, and all would be there only at the end. For any thread; nobody blocks.
 *
 * <p>Who came first is told by a time: on their way from the Gateway wishes pass half a dozen actors, perhaps a recovery from the journal, and overtake
 * each other.
 */
final class StartLine {

    private enum Stage {
        WAITING,
        STARTING,
        OVER
    }

    /** One start's place. */
    final class Place {

        private final Instant since;
        private final long number = joined++;
        private final Runnable called;
        private Stage stage = Stage.WAITING;

        private Place(Instant since, Runnable called) {
            this.since = since;
            this.called = called;
        }

        boolean isStarting() {
            synchronized (StartLine.this) {
                return stage == Stage.STARTING;
            }
        }

        /** It has started, or never will: the next one's turn. Whoever says it again changes nothing. */
        void over() {
            leave(this).ifPresent(next -> next.called.run());
        }
    }

    private final int atOnce;

    private int starting;

    private long joined;
    private final Queue<Place> waiting = new PriorityQueue<>(
            Comparator.<Place, Instant>comparing(place -> place.since).thenComparingLong(place -> place.number));

    /** @param atOnce at least 1 */
    StartLine(int atOnce) {
        if (atOnce < 1) {
            throw new IllegalArgumentException("nobody would ever start: at_once=" + atOnce);
        }
        this.atOnce = atOnce;
    }

    /**
     * Its turn may have come when this returns.
     *
     * @param since  when it was first wanted
     * @param called otherwise, when it comes, by whoever makes room; must not block
     */
    synchronized Place join(Instant since, Runnable called) {
        Place place = new Place(since, called);
        if (starting < atOnce) {
            starting++;
            place.stage = Stage.STARTING;
        } else {
            waiting.add(place);
        }
        return place;
    }

    /** True while somebody waits: what is in no hurry can wait, too. */
    synchronized boolean isBusy() {
        return !waiting.isEmpty();
    }

    /** @return whose turn has come by that */
    private synchronized Optional<Place> leave(Place place) {
        Stage before = place.stage;
        place.stage = Stage.OVER;
        if (before == Stage.WAITING) {
            waiting.remove(place);
        }
        if (before != Stage.STARTING) {
            return Optional.empty();
        }
        Optional<Place> next = Optional.ofNullable(waiting.poll());
        next.ifPresentOrElse(one -> one.stage = Stage.STARTING, () -> starting--);
        return next;
    }
}
