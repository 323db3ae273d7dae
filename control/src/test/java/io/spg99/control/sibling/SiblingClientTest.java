package io.spg99.control.sibling;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.spg99.compute.sibling.SiblingAnswer;
import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.control.sibling.SiblingServer.Ask;
import io.spg99.control.sibling.SiblingServer.Command;
import io.spg99.control.sibling.SiblingServer.Reply;
import io.spg99.storage.MessageTooLargeException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.apache.pekko.actor.Status;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.apache.pekko.actor.typed.receptionist.Receptionist;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

/** The conversation between a node and the control nodes. */
class SiblingClientTest {

    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create();

    private final SiblingClient client = new SiblingClient(kit.system());

    private static SiblingRequest request(String id, String caller, Kind kind) {
        return new SiblingRequest(id, caller, kind, "", Map.of());
    }

    private static SiblingAnswer await(CompletionStage<SiblingAnswer> answer) {
        return answer.toCompletableFuture().join();
    }

    @Test
    void givenALostControlNode_whenAnotherAppears_thenItGetsTheSameRequestMarkedAsRepeated() {
        TestProbe<Command> lost = kit.createTestProbe();
        kit.system().receptionist().tell(Receptionist.register(SiblingServer.KEY, lost.ref()));
        SiblingRequest drop = request("1", "app", Kind.DROP);

        CompletionStage<SiblingAnswer> answer = client.ask(drop, () -> true);
        Ask first = lost.expectMessageClass(Ask.class);
        assertFalse(first.repeated());
        lost.stop();
        kit.spawn(SiblingServer.create((request, repeated) ->
                CompletableFuture.completedStage(SiblingAnswer.notice(request.id() + " " + repeated, ""))));
        first.replyTo().tell(new Reply(Optional.empty(), true));

        assertEquals(SiblingAnswer.notice("1 true", ""), await(answer));
    }

    @Test
    void givenAnAnswerThatIsTooLarge_thenTheStatementFailsWithoutARepetition() {
        TestProbe<Command> server = kit.createTestProbe();
        kit.system().receptionist().tell(Receptionist.register(SiblingServer.KEY, server.ref()));

        CompletionStage<SiblingAnswer> answer = client.ask(request("1", "app", Kind.LIST), () -> true);
        server.expectMessageClass(Ask.class)
                .replyTo()
                .unsafeUpcast()
                .tell(new Status.Failure(new MessageTooLargeException("Reply")));

        assertEquals("54000", await(answer).message().orElseThrow().sqlState());
    }

    @Test
    void givenARunningRequest_whenItIsAskedAgain_thenItRunsOnceAndOneCallerCannotTakeAllPlaces() {
        AtomicInteger begun = new AtomicInteger();
        CompletableFuture<SiblingAnswer> outcome = new CompletableFuture<>();
        ActorRef<Command> server = kit.spawn(SiblingServer.create((request, repeated) -> {
            begun.incrementAndGet();
            return request.caller().equals("busy") ? outcome : CompletableFuture.completedStage(SiblingAnswer.DONE);
        }));
        TestProbe<Reply> running = kit.createTestProbe();
        TestProbe<Reply> late = kit.createTestProbe();

        for (int i = 0; i < 2 * SiblingServer.MAX_OF_CALLER; i++) {
            server.tell(new Ask(request("r" + i / 2, "busy", Kind.CREATE), false, running.ref()));
        }
        server.tell(new Ask(request("more", "busy", Kind.CREATE), false, late.ref()));
        late.expectMessage(new Reply(Optional.empty(), false));
        server.tell(new Ask(request("other", "calm", Kind.CREATE), false, late.ref()));
        late.expectMessage(new Reply(Optional.of(SiblingAnswer.DONE), true));

        assertEquals(SiblingServer.MAX_OF_CALLER + 1, begun.get());
    }

    @Test
    void givenMoreSiblingsThanOnePage_whenTheyAreListed_thenAllArrive() {
        List<Sibling> all = IntStream.range(0, 2 * SiblingStatements.PAGE)
                .mapToObj(i -> new Sibling(
                        "id" + i, "db%05d".formatted(i), Optional.empty(), false, true, false, 0, Optional.empty()))
                .toList();
        kit.spawn(SiblingServer.create((request, repeated) ->
                CompletableFuture.completedStage(SiblingAnswer.of(all.stream()
                        .filter(sibling -> sibling.name().compareTo(request.database()) > 0)
                        .limit(SiblingStatements.PAGE)
                        .toList()))));

        assertEquals(
                all,
                await(client.ask(request("1", "app", Kind.LIST), () -> true)).databases());
    }

    @Test
    void givenNoControlNode_whenTheWaitEnds_thenAListFailsAndIsNotEmptyInSilence() {
        SiblingAnswer answer = await(client.ask(request("1", "app", Kind.LIST), () -> false));

        assertEquals(
                StatementRefusal.UNAVAILABLE, answer.message().orElseThrow().sqlState());
    }
}
