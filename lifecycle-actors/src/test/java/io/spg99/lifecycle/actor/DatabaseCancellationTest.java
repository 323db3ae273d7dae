package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.points;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseFixtures;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.HistoryReply;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.view.LongOperation;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/** A cancellation leaves the database on its timeline, and open, whatever step its operation has reached. */
class DatabaseCancellationTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Lsn END = Samples.BASE.end().plus(5000);
    private static final Copy TO_18 = new Copy(Samples.SOURCE, true, Optional.of("18-icu"));

    /** A running database, and the steps that take one of its operations forward. */
    private static final class Scene {

        final FakeHistories histories = new FakeHistories();
        final World world = new World(KIT, histories.services(0));
        final List<FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal>> seals = new ArrayList<>();
        final List<PoolsCommand.Freeze> freezes = new ArrayList<>();

        Scene() {
            world.create();
            world.wake(2);
        }

        List<Runnable> restore() {
            return List.of(
                    () -> {
                        LocatedMoment own = new LocatedMoment(
                                world.id, "app", Samples.SOURCE.base(), END, Optional.empty(), Optional.empty());
                        world.database.tell(DatabaseFixtures.restore(new Copy(own, true), world.replies.getRef()));
                        awaitSeal();
                    },
                    () -> {
                        finishSeal("image");
                        awaitFreeze();
                    },
                    this::drain,
                    () -> world.ended(2, "killed"),
                    this::promise);
        }

        List<Runnable> upgrade(Copy to) {
            return move(() -> world.database.tell(DatabaseFixtures.restore(to, world.replies.getRef())));
        }

        List<Runnable> moveToGroup() {
            GroupMove move = new GroupMove(SafekeeperGroup.FIRST, new SafekeeperGroup(2), false);
            return move(() -> world.database.tell(
                    new Database.ChangeGroup(move, DatabaseFixtures.newTimeline(), world.replies.getRef())));
        }

        List<Runnable> move(Runnable request) {
            return List.of(
                    () -> {
                        request.run();
                        awaitFreeze();
                    },
                    this::drain,
                    () -> world.ended(2, "stopped"),
                    this::promise,
                    () -> {
                        histories.nextArchive().answer().complete(new HistoryAnswer.Archived(Optional.empty()));
                        awaitSeal();
                    },
                    () -> seals.getLast().answer().completeExceptionally(new IOException("the bucket is away")));
        }

        void awaitSeal() {
            seals.add(histories.nextSeal());
        }

        void finishSeal(String image) {
            TimelineBase base = Samples.RESTORED.timeline();
            TimelineBase made = new TimelineBase(
                    seals.getLast().request().timeline(),
                    base.systemIdentifier(),
                    base.segmentSize(),
                    base.start(),
                    base.firstWal());
            seals.getLast()
                    .answer()
                    .complete(
                            new HistoryAnswer.SealMade(new Sealed(image, made, END, Optional.empty(), List.of(), 10)));
        }

        void awaitFreeze() {
            freezes.add(world.expectPools(PoolsCommand.Freeze.class));
        }

        void drain() {
            freezes.getLast().replyTo().tell(new FreezeEvent.Drained(2));
            world.expectWritten(DatabaseEvent.StoppingStarted.class);
        }

        void promise() {
            world.expectQuorum(QuorumCommand.Prepare.class)
                    .replyTo()
                    .tell(new QuorumReply.Prepared(
                            3, Samples.BASE.history().append(2, Samples.BASE.end()), END, List.of()));
        }

        DatabaseReply cancel(Kind kind) {
            world.awaitIdle();
            TestProbe<DatabaseReply> caller = KIT.createTestProbe();
            world.database.tell(new Database.Cancel(
                    world.catalog.awaitOperation(kind, State.RUNNING).id(), caller.getRef()));
            return caller.receiveMessage();
        }

        boolean wrote(Class<? extends DatabaseEvent> kind) {
            return world.written().stream().anyMatch(kind::isInstance);
        }

        /** No time passes, so nothing here has waited for a timer. */
        void assertOpensOnItsTimeline() {
            if (!wrote(DatabaseEvent.StoppingStarted.class) && !wrote(DatabaseEvent.GenerationEnded.class)) {
                freezes.forEach(freeze -> world.expectPools(PoolsCommand.Resume.class));
            } else {
                if (!wrote(DatabaseEvent.GenerationEnded.class)) {
                    world.ended(2, "stopped");
                }
                Awaitility.await("a writer starts").until(() -> world.started.size() == 2);
            }
            if (!seals.isEmpty()) {
                finishSeal("pg18.6-of-18-icu");
            }
            assertFalse(wrote(DatabaseEvent.TimelineReplaced.class));
            assertEquals(Samples.TIMELINE.value(), world.catalog.views.getLast().timelineId());
            assertFalse(world.catalog.views.getLast().history().restoring());
        }
    }

    private static Stream<DynamicTest> atEachStep(Kind kind, Function<Scene, List<Runnable>> operation) {
        return IntStream.rangeClosed(1, operation.apply(new Scene()).size())
                .boxed()
                .flatMap(steps -> Stream.of(false, true)
                        .map(restart -> DynamicTest.dynamicTest(
                                kind + " after step " + steps + (restart ? " and a restart" : ""), () -> {
                                    Scene scene = new Scene();
                                    operation.apply(scene).subList(0, steps).forEach(Runnable::run);
                                    if (restart) {
                                        scene.world.awaitIdle();
                                        scene.world.restart();
                                        scene.world.deliver(InternalMessage.Wake.INSTANCE);
                                    }

                                    assertInstanceOf(DatabaseReply.Accepted.class, scene.cancel(kind));

                                    String error = scene.world
                                            .catalog
                                            .awaitOperation(kind, State.CANCELLED)
                                            .error()
                                            .orElseThrow();
                                    assertTrue(error.endsWith("was cancelled, and the database is unchanged"), error);
                                    scene.assertOpensOnItsTimeline();
                                    assertTrue(scene.world.store.deleted.get() > 0);
                                    assertFalse(scene.world
                                            .catalog
                                            .views
                                            .getLast()
                                            .lastError()
                                            .orElse("")
                                            .contains("cancelled"));
                                })));
    }

    @TestFactory
    Stream<DynamicTest> aRestoreCanBeCancelledAtEachStep() {
        return atEachStep(Kind.RESTORE, Scene::restore);
    }

    @TestFactory
    Stream<DynamicTest> anUpgradeCanBeCancelledAtEachStep() {
        return atEachStep(Kind.UPGRADE, scene -> scene.upgrade(TO_18));
    }

    @TestFactory
    Stream<DynamicTest> aMoveToAnotherGroupCanBeCancelledAtEachStep() {
        return atEachStep(Kind.MOVE, Scene::moveToGroup);
    }

    @TestFactory
    Stream<DynamicTest> anUpgradeEndsAtItsMaxPause_whichARestartDoesNotExtend() {
        return Stream.of(false, true)
                .map(restart -> DynamicTest.dynamicTest("restart: " + restart, () -> {
                    Scene scene = new Scene();
                    List<Runnable> steps = scene.upgrade(TO_18.withMaxPause(Optional.of(Duration.ofSeconds(60))));
                    steps.subList(0, steps.size() - 1).forEach(Runnable::run);
                    scene.world.timePasses(Duration.ofSeconds(50));
                    scene.world.awaitIdle();
                    if (restart) {
                        scene.world.restart();
                        scene.world.deliver(InternalMessage.Wake.INSTANCE);
                        scene.awaitSeal();
                    }
                    assertFalse(scene.wrote(DatabaseEvent.RestoreFailed.class));

                    scene.world.timePasses(Duration.ofSeconds(11));

                    String error = scene.world
                            .catalog
                            .awaitOperation(Kind.UPGRADE, State.FAILED)
                            .error()
                            .orElseThrow();
                    assertTrue(error.endsWith("max_pause of 60 s"), error);
                    scene.assertOpensOnItsTimeline();
                }));
    }

    @Test
    void givenACancellation_whenTheActorIsLost_thenTheNextReportsIt() {
        Scene scene = new Scene();
        scene.restore().getFirst().run();
        scene.cancel(Kind.RESTORE);
        LongOperation cancelled = scene.world.catalog.awaitOperation(Kind.RESTORE, State.CANCELLED);

        scene.world.restart();

        Awaitility.await("the report")
                .until(() -> scene.world
                        .catalog
                        .reportsAfterStart
                        .getLast()
                        .cancelled()
                        .equals(Set.of(cancelled.id())));
        assertFalse(scene.world.catalog.views.getLast().history().restoring());
    }

    @Test
    void givenANewTimeline_thenItIsTooLate_andTheRestoreEnds() {
        Scene scene = new Scene();
        scene.restore().forEach(Runnable::run);
        scene.histories.nextArchive().answer().complete(new HistoryAnswer.Archived(Optional.empty()));
        QuorumCommand.Create create = scene.world.expectQuorum(QuorumCommand.Create.class);

        assertRefused(scene.cancel(Kind.RESTORE), "too late");

        create.replyTo().tell(new QuorumReply.Created());
        scene.world.catalog.awaitOperation(Kind.RESTORE, State.SUCCEEDED);
    }

    @Test
    void aCancelledRestorePointIsRemoved() {
        Scene scene = new Scene();
        TestProbe<HistoryReply> creator = KIT.createTestProbe();
        scene.world.database.tell(
                points(new PointRequest.Create("v1", Samples.SOURCE, Optional.empty()), creator.getRef()));

        scene.cancel(Kind.RESTORE_POINT);

        assertTrue(creator.expectMessageClass(HistoryReply.Conflict.class)
                .message()
                .endsWith("was cancelled"));
        scene.world.catalog.awaitOperation(Kind.RESTORE_POINT, State.CANCELLED);
        scene.world.expectWritten(DatabaseEvent.FormerTimelineDeleted.class);
    }

    @Test
    void aCancelledBranchIsPurged() {
        World world = new World(KIT, new FakeHistories().services(0));
        world.database.tell(new Database.Create(
                Samples.spec(world.id).withFrom(new Copy(Samples.SOURCE, false)), world.replies.getRef()));

        world.deliver(new Database.Cancel(
                world.id, KIT.<DatabaseReply>createTestProbe().getRef()));

        assertRefused(world.replies.receiveMessage(), "the branch was cancelled");
        assertEquals(
                Optional.of("the branch was cancelled"),
                world.catalog.awaitOperation(Kind.BRANCH, State.CANCELLED).error());
        world.expectWritten(DatabaseEvent.DatabaseDeleted.class);
    }

    @Test
    void aChangeOfSizeNamesTheCommandThatEndsIt() {
        Scene scene = new Scene();
        scene.world.database.tell(new Database.Scale(Profile.L3, scene.world.replies.getRef()));

        assertRefused(scene.cancel(Kind.RESIZE), "'spg99 db scale ");
    }

    private static void assertRefused(DatabaseReply reply, String words) {
        String message = assertInstanceOf(DatabaseReply.Conflict.class, reply).message();
        assertTrue(message.contains(words), message);
    }
}
