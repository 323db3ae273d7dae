package io.spg99.lifecycle.database;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.spg99.lifecycle.database.DatabaseProblems.Affected;
import io.spg99.lifecycle.database.DatabaseProblems.Cause;
import io.spg99.storage.quorum.QuorumEvent;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** A node knows the problems of its databases for exactly as long as they last. */
class DatabaseProblemsTest {

    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private final SimpleMeterRegistry meters = new SimpleMeterRegistry();
    private final DatabaseProblems problems = new DatabaseProblems();
    private final StorageLags lags = new StorageLags(Clock.systemUTC(), 0, problems);
    private final World world = new World(KIT, new HistoryServices(new FakeHistories(), 0, Optional::empty, lags));

    @BeforeEach
    void letCommitsWait() {
        lags.bindTo(meters);
        world.create();
        world.wake(2);
        world.say(new QuorumEvent.Waiting(2, Optional.of("commits wait")));
        awaitSentences(Cause.COMMITS_WAIT, "commits wait");
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private void awaitSentences(Cause cause, String... expected) {
        await().untilAsserted(() -> assertEquals(
                List.of(expected),
                problems.affectedBy(cause).stream().map(Affected::sentence).toList()));
        assertEquals(
                expected.length,
                meters.get("spg99.database.problems")
                        .tag("cause", cause.word())
                        .gauge()
                        .value());
    }

    @Test
    void givenACause_whenItEnds_thenItIsGone() {
        world.say(new QuorumEvent.Waiting(2, Optional.empty()));
        awaitSentences(Cause.COMMITS_WAIT);
    }

    @Test
    void givenACause_whenTheDatabaseFallsAsleep_thenItIsGone() {
        world.database.tell(new Database.Stop(world.replies.getRef()));
        world.accepted();
        world.ended(2, "stopped");
        awaitSentences(Cause.COMMITS_WAIT);
    }

    @Test
    void givenACause_whenTheActorEndsAbruptly_thenItIsGone() {
        KIT.stop(world.database);
        awaitSentences(Cause.COMMITS_WAIT);
    }
}
