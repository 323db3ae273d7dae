package io.spg99.lifecycle.actor;

import static io.spg99.lifecycle.database.DatabaseFixtures.delete;
import static io.spg99.testrules.WaitLimits.HANG_SECONDS;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.lifecycle.database.Database;
import io.spg99.lifecycle.database.Database.Command;
import io.spg99.lifecycle.database.DatabaseReply;
import io.spg99.lifecycle.database.InternalMessage;
import io.spg99.lifecycle.database.Samples;
import io.spg99.lifecycle.database.StoredDatabase;
import io.spg99.lifecycle.database.context.OpenRequests;
import io.spg99.lifecycle.database.event.DatabaseEvent;
import io.spg99.lifecycle.model.Copy;
import io.spg99.lifecycle.model.DatabaseSpec;
import io.spg99.lifecycle.model.GroupMove;
import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.PointRequest;
import io.spg99.lifecycle.model.Profile;
import io.spg99.lifecycle.model.Tunables;
import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.quorum.QuorumCommand;
import io.spg99.testrules.Slow;
import java.lang.reflect.Constructor;
import java.lang.reflect.ParameterizedType;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.javadsl.Behaviors;
import org.apache.pekko.persistence.testkit.JournalOperation;
import org.apache.pekko.persistence.testkit.ProcessingPolicy;
import org.apache.pekko.persistence.testkit.ProcessingResult;
import org.apache.pekko.persistence.testkit.ProcessingSuccess;
import org.apache.pekko.persistence.testkit.Reject;
import org.apache.pekko.persistence.testkit.StorageFailure;
import org.apache.pekko.persistence.testkit.javadsl.PersistenceTestKit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;

/**
 * The Database actor gives each request exactly one answer, however it ends and wherever the request waits. The
 * requests are found by reflection, so a new one is tested too. Sharding sends {@link Database.Leave} both to passivate
 * an actor and to move its shard.
 */
@Slow.Control
class EveryRequestIsAnsweredTest {

    /** The journal has a thread of its own here, because it blocks while a test holds a write. */
    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT =
            ActorTestKit.create(ConfigFactory.parseString("""
                    pekko.persistence.journal-plugin-fallback.plugin-dispatcher =
                      pekko.persistence.dispatchers.default-plugin-dispatcher
                    """).withFallback(World.CONFIG));

    private static final HeldJournal JOURNAL = new HeldJournal();

    @BeforeAll
    static void holdJournal() {
        PersistenceTestKit.create(KIT.system()).withPolicy(JOURNAL);
    }

    // ---- requests that a part of the actor has --------------------------------------------------------------------

    @TestFactory
    Stream<DynamicTest> givenAWaitingRequest_whenTheActorIsStopped_thenItIsAnswered() {
        return whileCreatingAndRunning(trial -> {
            trial.sendAndLetItWait();
            trial.world.close();
        });
    }

    @TestFactory
    Stream<DynamicTest> givenAWaitingRequest_whenTheActorLeaves_thenItIsAnswered() {
        return whileCreatingAndRunning(trial -> {
            trial.sendAndLetItWait();
            trial.world.deliver(Database.Leave.INSTANCE);
            trial.passTimeUntilStopped();
        });
    }

    @TestFactory
    Stream<DynamicTest> givenAWaitingRequest_whenTheActorRestarts_thenItIsAnsweredAtOnce() {
        return whileCreatingAndRunning(trial -> {
            trial.sendAndLetItWait();
            JOURNAL.hold(trial.world).complete(StorageFailure.create());
            trial.world.deliver(change());
        });
    }

    @TestFactory
    Stream<DynamicTest> givenARequestThatMayPersist_whenItsWriteFails_thenItIsAnsweredAtOnce() {
        return forEachRequest(Start.ASLEEP, trial -> {
            JOURNAL.hold(trial.world).complete(StorageFailure.create());
            trial.send();
            // A request that has written nothing may wait for a part, so this write fails instead.
            trial.world.deliver(change());
        });
    }

    // ---- requests that Pekko has stashed --------------------------------------------------------------------------

    @TestFactory
    Stream<DynamicTest> givenARequestBehindAWrite_whenTheActorIsStopped_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            CompletableFuture<ProcessingResult> write = trial.beginWrite();
            trial.send();
            trial.world.close();
            write.complete(ProcessingSuccess.getInstance());
        });
    }

    @TestFactory
    Stream<DynamicTest> givenARequestBehindAWriteAndLeave_whenTheActorLeaves_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            CompletableFuture<ProcessingResult> write = trial.beginWrite();
            trial.world.deliver(Database.Leave.INSTANCE);
            trial.send();
            write.complete(ProcessingSuccess.getInstance());
            trial.world.expectStopped();
        });
    }

    /** A rejected event stops the actor with an exception. */
    @TestFactory
    Stream<DynamicTest> givenARequestBehindAWrite_whenTheActorCrashes_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            CompletableFuture<ProcessingResult> write = trial.beginWrite();
            trial.send();
            write.complete(Reject.create());
            trial.world.expectStopped();
        });
    }

    @TestFactory
    Stream<DynamicTest> givenARequestBehindAWrite_whenTheActorRestarts_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            CompletableFuture<ProcessingResult> write = trial.beginWrite();
            trial.send();
            write.complete(StorageFailure.create());
            trial.passTimeUntilAnswered();
        });
    }

    @TestFactory
    Stream<DynamicTest> givenARequestInThePauseBeforeARestart_whenTheActorIsStopped_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            failAWrite(trial.world);
            trial.send();
            trial.world.close();
        });
    }

    @TestFactory
    Stream<DynamicTest> givenARequestDuringTheRecovery_whenTheActorIsStopped_thenItIsAnswered() {
        return forEachRequest(Start.ASLEEP, trial -> {
            CompletableFuture<ProcessingResult> read = JOURNAL.hold(trial.world);
            trial.world.restart();
            trial.send();
            trial.world.close();
            read.complete(ProcessingSuccess.getInstance());
        });
    }

    // ---- what the answers say -------------------------------------------------------------------------------------

    /** The Reconciler would remove the catalog's row of a database that is not found. */
    @Test
    void givenADescriptionDuringTheRecovery_whenTheActorIsStopped_thenTheDatabaseIsNotCalledMissing() {
        World world = Start.ASLEEP.begin();
        CompletableFuture<ProcessingResult> read = JOURNAL.hold(world);
        world.restart();
        world.deliver(new Database.Describe(world.replies.getRef()));

        world.close();

        read.complete(ProcessingSuccess.getInstance());
        world.replies.expectMessageClass(DatabaseReply.Unavailable.class);
    }

    @Test
    void givenARequestBehindAWrite_whenTheActorRestarts_thenTheRestartedActorExecutesIt() {
        World world = Start.ASLEEP.begin();
        CompletableFuture<ProcessingResult> write = JOURNAL.hold(world);
        world.deliver(change());
        world.deliver(new Database.Scale(Profile.L2, world.replies.getRef()));

        write.complete(StorageFailure.create());

        await().until(() -> {
            world.timePasses(Duration.ofMillis(200));
            return world.written().getLast() instanceof DatabaseEvent.ProfileChosen;
        });
        world.replies.expectMessageClass(DatabaseReply.Accepted.class);
        world.close();
    }

    @Test
    void givenTooManyStashedRequests_thenTheOldestIsRefusedAndNotExecuted() {
        World world = Start.ASLEEP.begin();
        CompletableFuture<ProcessingResult> read = JOURNAL.hold(world);
        world.restart();
        world.deliver(delete(true, world.replies.getRef()));
        TestProbe<DatabaseReply> others = KIT.createTestProbe();

        for (int i = 0; i < OpenRequests.CAPACITY; i++) {
            world.database.tell(new Database.Stop(others.getRef()));
        }

        world.replies.expectMessageClass(DatabaseReply.Unavailable.class);
        read.complete(ProcessingSuccess.getInstance());
        for (DatabaseReply reply : others.receiveSeveralMessages(OpenRequests.CAPACITY)) {
            assertEquals(
                    "stopped",
                    assertInstanceOf(DatabaseReply.Accepted.class, reply).view().state());
        }
        world.close();
    }

    // ---- the requests ---------------------------------------------------------------------------------------------

    /**
     * Returns the commands that name an actor to reply to. A node repeats {@link Database.Move} until it is answered,
     * and a Gateway repeats its lease commands, so those need no answer.
     */
    private static List<Class<?>> requestTypes() {
        List<Class<?>> types = recordsOf(Command.class)
                .filter(type -> !InternalMessage.class.isAssignableFrom(type) && type != Database.Move.class)
                .filter(type -> replyType(type).isPresent())
                .toList();
        assertTrue(types.containsAll(List.of(Database.Create.class, Database.Look.class, Database.Locate.class)));
        return types;
    }

    private static Stream<Class<?>> recordsOf(Class<?> type) {
        return type.isInterface()
                ? Stream.of(type.getPermittedSubclasses()).flatMap(EveryRequestIsAnsweredTest::recordsOf)
                : Stream.<Class<?>>of(type).filter(Class::isRecord);
    }

    private static Optional<Class<?>> replyType(Class<?> request) {
        return Stream.of(request.getRecordComponents())
                .filter(field -> field.getType() == ActorRef.class)
                .findAny()
                .map(field -> (Class<?>) ((ParameterizedType) field.getGenericType()).getActualTypeArguments()[0]);
    }

    private static Command make(Class<?> type, String databaseId, ActorRef<?> replyTo) {
        if (type == Database.Rename.class) {
            // With one sample for both names, the request would change nothing.
            return new Database.Rename(Samples.spec(databaseId).name(), "renamed", replyTo.unsafeUpcast());
        }
        Map<Class<?>, Object> samples = Map.ofEntries(
                Map.entry(ActorRef.class, replyTo),
                Map.entry(DatabaseSpec.class, Samples.spec(databaseId)),
                Map.entry(Tunables.class, Samples.TUNABLES),
                Map.entry(Profile.class, Profile.L2),
                Map.entry(Moment.class, Moment.NOW),
                Map.entry(PointRequest.class, new PointRequest.Create("before", Samples.SOURCE, Optional.empty())),
                Map.entry(Copy.class, new Copy(Samples.SOURCE, false)),
                Map.entry(GroupMove.class, new GroupMove(SafekeeperGroup.FIRST, new SafekeeperGroup(2), false)),
                Map.entry(TimelineId.class, new TimelineId("b".repeat(32))),
                Map.entry(Optional.class, Optional.empty()),
                Map.entry(List.class, List.of()),
                Map.entry(String.class, "app"),
                Map.entry(Instant.class, Samples.AT),
                Map.entry(int.class, 10),
                Map.entry(boolean.class, false));
        Class<?>[] fields = Stream.of(type.getRecordComponents())
                .map(RecordComponent::getType)
                .toArray(Class<?>[]::new);
        try {
            Constructor<?> constructor = type.getConstructor(fields);
            return (Command) constructor.newInstance(Stream.of(fields)
                    .map(field -> Objects.requireNonNull(samples.get(field), () -> "add a sample of " + field))
                    .toArray());
        } catch (ReflectiveOperationException e) {
            throw new LinkageError("cannot make " + type, e);
        }
    }

    /** Returns a request that persists an event in every state but {@code deleting}. Its answer is ignored. */
    private static Command change() {
        return change(KIT.createTestProbe());
    }

    private static Command change(TestProbe<DatabaseReply> caller) {
        return new Database.Change(Samples.TUNABLES, Optional.empty(), caller.getRef());
    }

    /** Returns when the actor has begun the pause before its restart. */
    private static void failAWrite(World world) {
        TestProbe<DatabaseReply> caller = KIT.createTestProbe();
        JOURNAL.hold(world).complete(StorageFailure.create());
        world.deliver(change(caller));
        caller.expectMessageClass(DatabaseReply.Unavailable.class);
    }

    // ---- the fixture ----------------------------------------------------------------------------------------------

    private static Stream<DynamicTest> whileCreatingAndRunning(Consumer<Trial> steps) {
        return Stream.concat(forEachRequest(Start.CREATING, steps), forEachRequest(Start.RUNNING, steps));
    }

    private static Stream<DynamicTest> forEachRequest(Start start, Consumer<Trial> steps) {
        return requestTypes().stream()
                .map(type -> DynamicTest.dynamicTest(type.getSimpleName() + ", " + start, () -> {
                    Trial trial = new Trial(start.begin(), type);
                    steps.accept(trial);
                    trial.expectOneAnswer();
                }));
    }

    /** The state of the database before the request. From then on, no child and no service answers the actor. */
    private enum Start {
        CREATING,
        ASLEEP,
        RUNNING;

        World begin() {
            World world = new World(KIT, new FakeHistories().services(0));
            if (this == CREATING) {
                world.database.tell(new Database.Create(Samples.spec(world.id), world.replies.getRef()));
                world.expectQuorum(QuorumCommand.Create.class);
            } else {
                world.create();
            }
            if (this == RUNNING) {
                world.wake(2);
            }
            return world;
        }
    }

    /** One request to one actor. */
    private static final class Trial {
        private static final String END = "no further answer";

        final World world;
        private final Class<?> type;
        private final TestProbe<Object> answers = KIT.createTestProbe();
        private final CompletableFuture<Object> answered = new CompletableFuture<>();
        private final ActorRef<Object> caller = KIT.spawn(Behaviors.receiveMessage(answer -> {
            answered.complete(answer);
            answers.getRef().tell(answer);
            return Behaviors.same();
        }));

        Trial(World world, Class<?> type) {
            this.world = world;
            this.type = type;
        }

        void send() {
            world.deliver(make(type, world.id, caller));
        }

        /** Returns when the actor has handled the request, which the answer to a later one shows. */
        void sendAndLetItWait() {
            send();
            TestProbe<DatabaseReply> later = KIT.createTestProbe();
            world.deliver(change(later));
            later.receiveMessage();
        }

        /** The actor stashes every command until the result is completed. */
        CompletableFuture<ProcessingResult> beginWrite() {
            CompletableFuture<ProcessingResult> write = JOURNAL.hold(world);
            world.deliver(change());
            return write;
        }

        void passTimeUntilStopped() {
            passTimeUntil(world.stopped());
        }

        void passTimeUntilAnswered() {
            passTimeUntil(answered);
        }

        private void passTimeUntil(CompletableFuture<?> event) {
            await().pollDelay(Duration.ZERO).until(() -> {
                world.timePasses(Duration.ofSeconds(5));
                return event.isDone();
            });
        }

        void expectOneAnswer() {
            assertInstanceOf(replyType(type).orElseThrow(), answers.receiveMessage());
            world.close();
            caller.tell(END);
            answers.expectMessage(END);
        }
    }

    /** Lets a test decide when, and with what result, the next operation of one actor's journal ends. */
    private static final class HeldJournal implements ProcessingPolicy<JournalOperation> {

        private record Hold(String persistenceId, CompletableFuture<ProcessingResult> result) {}

        private final AtomicReference<Optional<Hold>> next = new AtomicReference<>(Optional.empty());

        CompletableFuture<ProcessingResult> hold(World world) {
            Hold hold = new Hold(StoredDatabase.persistenceId(world.id), new CompletableFuture<>());
            next.set(Optional.of(hold));
            return hold.result();
        }

        @Override
        public ProcessingResult tryProcess(String persistenceId, JournalOperation operation) {
            Optional<Hold> hold = next.get();
            return hold.filter(held ->
                            held.persistenceId().equals(persistenceId) && next.compareAndSet(hold, Optional.empty()))
                    .map(held -> held.result()
                            .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                            .join())
                    .orElse(ProcessingSuccess.getInstance());
        }
    }
}
