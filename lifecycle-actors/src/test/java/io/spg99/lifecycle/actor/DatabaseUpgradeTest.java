package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.restore;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.compute.generation.GenerationCommand;
import io.spg99.gateway.pool.FreezeEvent;
import io.spg99.gateway.pool.PoolsCommand;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.database.message.HistoryEvent;
import io.spg99.lifecycle.model.Base;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.LocatedMoment;
import io.spg99.lifecycle.model.Loss;
import io.spg99.lifecycle.model.RestorePoint;
import io.spg99.lifecycle.model.Upgraded;
import io.spg99.lifecycle.view.LongOperation.Kind;
import io.spg99.lifecycle.view.LongOperation.State;
import io.spg99.postgres.wal.Lsn;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.storage.quorum.QuorumReply;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** What the Database actor does around the seal that upgrades a database or a branch. */
class DatabaseUpgradeTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create(World.CONFIG);

    private static final Instant AT = Instant.parse("2026-11-22T10:00:00Z");
    private static final Optional<String> BUILD = Optional.of("18-icu");
    private static final String IMAGE_OF_18 = "pg18.6-of-18-icu";
    private static final Lsn END = Samples.BASE.end().plus(5000);
    private static final Copy PARENT = new Copy(
            new LocatedMoment("parent", "shop", Samples.SOURCE.base(), END, Optional.empty(), Optional.empty()), false);

    private final FakeHistories histories = new FakeHistories();

    private World asleep(DatabaseSpec spec, String image, Stream<String> points) {
        Stream<DatabaseEvent> created = Stream.of(
                new DatabaseEvent.DatabaseCreated(spec, AT),
                DatabaseEvent.BaseMade.of(new Base(image, Samples.BASE), AT),
                new DatabaseEvent.TimelineCreated(AT));
        Stream<DatabaseEvent> kept = points.map(name -> new DatabaseEvent.RestorePointSet(
                new RestorePoint(
                        name,
                        "%032x".formatted(name.hashCode()),
                        Samples.SOURCE,
                        AT,
                        Optional.empty(),
                        Samples.POINT.kept(),
                        Optional.empty()),
                AT));
        return World.after(
                KIT, histories.services(0), Stream.concat(created, kept).toArray(DatabaseEvent[]::new));
    }

    private static DatabaseReply move(World world, Optional<String> build) {
        world.database.tell(restore(new Copy(Samples.SOURCE, true, build), world.replies.getRef()));
        return world.replies.receiveMessage();
    }

    private static void finish(FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> seal, String image) {
        TimelineBase base = Samples.RESTORED.timeline();
        TimelineBase made = new TimelineBase(
                seal.request().timeline(), base.systemIdentifier(), base.segmentSize(), base.start(), base.firstWal());
        seal.answer()
                .complete(new HistoryAnswer.SealMade(new Sealed(image, made, END, Optional.empty(), List.of(), 10)
                        .withAffectedIndexes(List.of("words"))
                        .withEffects(List.of(
                                new BuildEffect("extension", "old", "It stays."),
                                new BuildEffect("rebuilt_index", "names", "It is rebuilt.")))));
    }

    @Test
    void givenASlowSealAndALostActor_thenTheUpgradeEndsWithAPointAtTheLastCommit() {
        World world = new World(KIT, histories.services(0));
        world.create();
        world.wake(2);

        assertInstanceOf(DatabaseReply.Accepted.class, move(world, BUILD));
        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
        world.ended(2, "stopped");
        world.expectQuorum(QuorumCommand.Prepare.class)
                .replyTo()
                .tell(new QuorumReply.Prepared(
                        3, Samples.BASE.history().append(2, Samples.BASE.end()), END, List.of()));
        histories.nextArchive().answer().complete(new HistoryAnswer.Archived(Optional.empty()));
        FakeHistories.Call<SealRequest, HistoryAnswer.OfSeal> seal = histories.nextSeal();
        world.timePasses(Duration.ofMinutes(30));
        finish(seal, IMAGE_OF_18);
        world.expectQuorum(QuorumCommand.Create.class);
        world.restart();
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());

        Upgraded result = new Upgraded("before_upgrade_to_18", List.of("words"));
        assertEquals(
                Optional.of(result),
                world.catalog.awaitOperation(Kind.UPGRADE, State.SUCCEEDED).upgrade());
        SealRequest point = histories.nextSeal().request();
        assertEquals(seal.request().image(), point.image());
        assertEquals(Optional.of(END), point.cut().lsn());
        assertEquals(Optional.empty(), point.build());
    }

    @Test
    void givenAStartWhoseClientsAreIn_thenTheUpgradeWaitsUntilItCanStopCleanly() {
        World world = new World(KIT, histories.services(0));
        world.create();
        QuorumCommand.Follow follow = world.letClientsIn(2);

        move(world, BUILD);
        world.awaitEvent(HistoryEvent.MoveProbed.class);
        world.generation.expectNoMessage(Duration.ofMillis(100));
        world.following(follow);

        world.expectPools(PoolsCommand.Freeze.class).replyTo().tell(new FreezeEvent.Drained(2));
        world.generation.expectMessage(GenerationCommand.Stop.INSTANCE);
    }

    @Test
    void givenATakenNameAndALongOutage_thenTheFormerTimelineStaysUntilThePointIsSealed() {
        World world = asleep(Samples.spec("db1"), "image", Stream.of("before_upgrade_to_18"));
        move(world, BUILD);
        finish(histories.nextSeal(), IMAGE_OF_18);
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());

        for (int attempt = 0; attempt < 10; attempt++) {
            histories.nextSeal().answer().completeExceptionally(new IOException("the bucket is away"));
            world.awaitEvent(HistoryEvent.PointSealEnded.class);
            world.timePasses(Duration.ofDays(1));
        }

        assertEquals(0, world.store.deleted.get());
        finish(histories.nextSeal(), "image");
        assertEquals(
                Optional.of("before_upgrade_to_18_2"),
                world.catalog
                        .awaitOperation(Kind.RESTORE_POINT, State.SUCCEEDED)
                        .target());
    }

    @Test
    void givenASealWithEffects_thenTheRecordsOfAnUpgradeAndOfABranchKeepThoseThatLast() {
        List<Loss> lasting = List.of(new Loss("extension", "old", "It stays."));
        World branch = new World(KIT, histories.services(0));
        branch.database.tell(new Database.Create(
                Samples.spec(branch.id).withFrom(PARENT).withBuild(BUILD), branch.replies.getRef()));
        finish(histories.nextSeal(), IMAGE_OF_18);
        branch.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        assertEquals(
                lasting,
                branch.catalog.awaitOperation(Kind.BRANCH, State.SUCCEEDED).losses());

        World world = asleep(Samples.spec("db1"), "image", Stream.empty());
        move(world, BUILD);
        finish(histories.nextSeal(), IMAGE_OF_18);
        world.expectQuorum(QuorumCommand.Create.class).replyTo().tell(new QuorumReply.Created());
        assertEquals(
                lasting,
                world.catalog.awaitOperation(Kind.UPGRADE, State.SUCCEEDED).losses());
    }

    @Test
    void givenTheMostPointsOrAHigherVersion_thenTheMoveDoesNotBegin() {
        World full = asleep(
                Samples.spec("db1"),
                "image",
                IntStream.range(0, RestorePoint.MOST).mapToObj(number -> "p" + number));
        World newer = asleep(Samples.spec("db1"), IMAGE_OF_18, Stream.empty());

        assertTrue(assertInstanceOf(DatabaseReply.Conflict.class, move(full, BUILD))
                .message()
                .contains("the limit"));
        assertTrue(assertInstanceOf(DatabaseReply.Conflict.class, move(newer, Optional.of("bundled")))
                .message()
                .contains("another version"));
    }

    @Test
    void givenABranchWithAHigherVersion_whenItIsReset_thenTheSealUpgradesAgain() {
        World world = asleep(Samples.spec("db1").withFrom(PARENT).withBuild(BUILD), IMAGE_OF_18, Stream.empty());

        world.database.tell(restore(PARENT, world.replies.getRef()));

        SealRequest request = histories.nextSeal().request();
        assertEquals(BUILD, request.build());
        assertEquals(SealRequest.Contents.BRANCH, request.contents());
    }
}
