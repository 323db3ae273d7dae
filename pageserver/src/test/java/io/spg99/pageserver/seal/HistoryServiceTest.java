package io.spg99.pageserver.seal;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.thread.Blocking;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.HistoryAnswer;
import io.spg99.storage.history.HistoryServiceCommand;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.SealRequest.Contents;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import io.spg99.testrules.WaitLimits;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.internal.AdaptMessage;
import org.apache.pekko.actor.typed.javadsl.AskPattern;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** Which seals of a Pageserver can make others wait. */
class HistoryServiceTest {

    @AutoClose("shutdownTestKit")
    private static final ActorTestKit KIT = ActorTestKit.create();

    private static final HistoryAnswer REACHED = new HistoryAnswer.SealRefused("it has got a thread");

    /** Only one seal ever ends. */
    private record Work(SealRequest ending, AtomicInteger begun) implements HistoryWork {

        @Override
        public Sealed seal(SealRequest request) throws IOException {
            begun.incrementAndGet();
            if (request.timeline().equals(ending.timeline())) {
                throw new SealRefusedException("it has got a thread");
            }
            return Blocking.await(new CompletableFuture<Sealed>());
        }

        @Override
        public void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources) {}

        @Override
        public Retained collect(TimelineBase base, Instant keepFrom) {
            throw new UnsupportedOperationException();
        }

        @Override
        public Commits commits(TimelineBase base, Instant since, Optional<Lsn> before, int limit) {
            throw new UnsupportedOperationException();
        }

        @Override
        public void sweep() {}
    }

    private static TimelineId newId() {
        return new TimelineId(UUID.randomUUID().toString().replace("-", ""));
    }

    private static SealRequest to18(Contents contents) {
        return request(contents, Optional.of("18-icu"));
    }

    private static SealRequest request(Contents contents, Optional<String> build) {
        TimelineBase source = new TimelineBase(newId(), 1, 1 << 24, new Lsn(0x1000000), new byte[] {1});
        return new SealRequest(
                newId(),
                "image",
                source,
                new SealRequest.Cut(source.end(), Optional.empty(), Optional.empty()),
                Lsn.ZERO,
                contents,
                new TimelineOwner("id", "tenant", "app"),
                build,
                Optional.empty());
    }

    @Test
    void aBranchDoesNotWaitForScheduledRestorePoints() {
        SealRequest branch = request(Contents.BRANCH, Optional.empty());
        ActorRef<HistoryServiceCommand> service =
                KIT.spawn(HistoryService.create(new Work(branch, new AtomicInteger())));

        for (int database = 0; database < 50; database++) {
            SealRequest point = request(Contents.UNCHANGED, Optional.empty()).asScheduled();
            service.tell(new HistoryServiceCommand.Seal(point, KIT.system().ignoreRef()));
        }

        Awaitility.await("the seal of the branch").untilAsserted(() -> assertEquals(REACHED, ask(service, branch)));
    }

    @Test
    void aClosedDatabaseDoesNotWaitForTheTrialsAndRehearsalsOfOthers() {
        SealRequest upgrade = to18(Contents.UNCHANGED);
        ActorRef<HistoryServiceCommand> service =
                KIT.spawn(HistoryService.create(new Work(upgrade, new AtomicInteger())));
        ActorRef<HistoryAnswer> nobody = KIT.system().ignoreRef();

        for (int database = 0; database < 50; database++) {
            service.tell(
                    new HistoryServiceCommand.Seal(to18(Contents.UNCHANGED).asTrial(SealRequest.Trial.WHOLE), nobody));
            service.tell(new HistoryServiceCommand.Seal(to18(Contents.BRANCH), nobody));
        }

        Awaitility.await("the seal of the closed database")
                .untilAsserted(() -> assertEquals(REACHED, ask(service, upgrade)));
    }

    @Test
    void aSealThatIsRequestedAgainAfterARestartDoesNotRunTwice() {
        SealRequest endless = request(Contents.BRANCH, Optional.empty());
        Work work = new Work(request(Contents.BRANCH, Optional.empty()), new AtomicInteger());
        ActorRef<HistoryServiceCommand> service =
                Supervisor.of(KIT.system()).spawn(HistoryService.create(work), "history", OnFailure.RESTART);
        service.tell(new HistoryServiceCommand.Seal(endless, KIT.system().ignoreRef()));

        service.unsafeUpcast().tell(new AdaptMessage<String, Object>("as planned", why -> {
            throw new IllegalStateException(why);
        }));

        assertEquals(new HistoryAnswer.Working(), ask(service, endless));
        Awaitility.await().untilAsserted(() -> assertEquals(1, work.begun().get()));
    }

    private static HistoryAnswer ask(ActorRef<HistoryServiceCommand> service, SealRequest request) {
        return AskPattern.<HistoryServiceCommand, HistoryAnswer>ask(
                        service,
                        replyTo -> new HistoryServiceCommand.Seal(request, replyTo),
                        WaitLimits.HANG,
                        KIT.scheduler())
                .toCompletableFuture()
                .join();
    }
}
