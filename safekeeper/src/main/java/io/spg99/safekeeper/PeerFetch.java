package io.spg99.safekeeper;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.safekeeper.log.TimelineLog;
import io.spg99.storage.safekeeper.SafekeeperCommand;
import io.spg99.storage.safekeeper.SafekeeperId;
import io.spg99.storage.safekeeper.SafekeeperReply;
import io.spg99.storage.safekeeper.WalFetch;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.apache.pekko.actor.typed.ActorRef;
import org.jspecify.annotations.Nullable;

/**
 * Copies the WAL that a timeline lacks for a new generation from other Safekeepers. At most one copy runs, in a thread of
 * its own. It belongs to a {@link TimelineProtocol}, whose thread calls it.
 */
final class PeerFetch {

    /** A fetch in progress, and the senders that wait for it. */
    record Job(int generation, Lsn end, WalFetch fetch, List<ActorRef<SafekeeperReply>> askers) {

        void answer(SafekeeperReply reply) {
            askers.forEach(asker -> asker.tell(reply));
        }
    }

    private static final int MOST_ASKERS = 16;

    private final TimelineId timeline;
    private final TimelineProtocol.World world;

    private @Nullable Job running;

    PeerFetch(TimelineId timeline, TimelineProtocol.World world) {
        this.timeline = timeline;
        this.world = world;
    }

    boolean isRunning() {
        return running != null;
    }

    /** Returns the generation for which WAL is being fetched, or 0 if there is none. */
    int generation() {
        return running == null ? 0 : running.generation();
    }

    /** Lets a repeated request wait for the running fetch. Returns false if no fetch runs for that request. */
    boolean join(SafekeeperCommand.Establish establish) {
        Job job = running;
        if (job == null
                || job.generation() != establish.generation()
                || !job.end().equals(establish.end())) {
            return false;
        }
        if (!job.askers().contains(establish.replyTo()) && job.askers().size() < MOST_ASKERS) {
            job.askers().add(establish.replyTo());
        }
        return true;
    }

    /** Fetches the WAL after {@code from} and establishes the log. The protocol gets a message when that has ended. */
    void start(TimelineLog open, SafekeeperCommand.Establish establish, Lsn from) {
        SafekeeperId id = world.id();
        WalFetch fetch =
                new WalFetch(timeline, world.identity(), id.seat().value(), world.connector(), world.threads());
        Job job =
                new Job(establish.generation(), establish.end(), fetch, new ArrayList<>(List.of(establish.replyTo())));
        running = job;
        WalHistory history = establish.history();
        int generation = establish.generation();
        world.threads().start("spg99-" + id + "-fetch-" + timeline, () -> {
            Throwable trouble = null;
            try {
                fetch.fetch(
                        establish.donors(),
                        history,
                        from,
                        establish.end(),
                        (at, bytes) -> open.appendCopy(generation, at, bytes));
                open.flush();
                open.established(generation, establish.end());
                if (establish.unused()) {
                    open.voteAsEstablished(generation);
                }
            } catch (IOException | RuntimeException e) {
                trouble = e;
            }
            world.self().tell(new TimelineProtocol.Fetched(job, trouble));
        });
    }

    /** Notes that a job's thread has ended. Returns false if the job was stopped before, so its askers have an answer. */
    boolean finish(Job job) {
        if (!job.equals(running)) {
            return false;
        }
        running = null;
        return true;
    }

    /** Cancels the running fetch, if there is one, and gives its askers this reply. */
    void stop(SafekeeperReply reply) {
        Job job = running;
        if (job != null) {
            running = null;
            job.fetch().cancel();
            job.answer(reply);
        }
    }
}
