package io.spg99.server.member;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.actor.OnFailure;
import io.spg99.base.actor.Supervisor;
import io.spg99.base.message.MessagePart;
import io.spg99.server.member.ReplicatedRegistry.Message;
import io.spg99.server.member.ReplicatedRegistry.Updated;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.actor.testkit.typed.javadsl.TestProbe;
import org.apache.pekko.actor.typed.ActorRef;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;

/** Tests a registry of names, whose copies merge into their union. A probe is its only peer. */
class ReplicatedRegistryTest {

    private static final ActorTestKit KIT = ActorTestKit.create();

    private record Part(Set<String> records, MessagePart part, Optional<ActorRef<Message<Set<String>>>> sender)
            implements ReplicatedRegistry.Copy<Set<String>> {}

    private record Digest(int digest) implements ReplicatedRegistry.SubjectMessage<Set<String>> {}

    private final TestProbe<Message<Set<String>>> peer = KIT.createTestProbe();
    private final TestProbe<Updated<Set<String>>> updates = KIT.createTestProbe();
    private final List<Set<String>> writes = new CopyOnWriteArrayList<>();

    /** No write ends before this does. */
    private final CompletableFuture<?> disk = new CompletableFuture<>();

    private ActorRef<Message<Set<String>>> registry;

    private final class Names implements ReplicatedRegistry.Subject<Set<String>> {

        private final ReplicatedRegistry<Set<String>> own;

        Names(ReplicatedRegistry<Set<String>> own) {
            this.own = own;
        }

        @Override
        public List<ActorRef<Message<Set<String>>>> peers() {
            return List.of(peer.ref());
        }

        @Override
        public List<Part> split(Set<String> records) {
            return List.of(new Part(records, new MessagePart(0, 0, 1), Optional.empty()));
        }

        @Override
        public void onMessage(ReplicatedRegistry.SubjectMessage<Set<String>> message) {
            own.answerDigest(((Digest) message).digest(), peer.ref());
        }

        @Override
        public void onTick() {}
    }

    @BeforeEach
    void start(TestInfo test) {
        ReplicatedRegistry.Rules<Set<String>> rules = new ReplicatedRegistry.Rules<>(
                (ours, theirs) -> union(List.of(ours, theirs)), ReplicatedRegistryTest::union, Set::hashCode);
        StoredCopy<Set<String>> file = new StoredCopy<>(Set.of("a"), this::write, _ -> {});
        registry = Supervisor.of(KIT.system())
                .spawn(
                        ReplicatedRegistry.create(rules, file, Names::new),
                        test.getTestMethod().orElseThrow().getName(),
                        OnFailure.RESTART);
    }

    @AfterAll
    static void stop() {
        KIT.shutdownTestKit();
    }

    private static Set<String> union(List<Set<String>> sets) {
        return sets.stream().flatMap(Set::stream).collect(Collectors.toUnmodifiableSet());
    }

    private CompletionStage<?> write(Set<String> records) {
        writes.add(records);
        return disk;
    }

    private void add(String name) {
        registry.tell(new ReplicatedRegistry.Update<>(names -> union(List.of(names, Set.of(name))), updates.ref()));
    }

    private Set<String> read() {
        TestProbe<Set<String>> answer = KIT.createTestProbe();
        registry.tell(new ReplicatedRegistry.Read<>(answer.ref()));
        return answer.receiveMessage();
    }

    private Set<String> nextCopy() {
        return ((Part) peer.receiveMessage()).records();
    }

    private void receive(Set<String> names, int index, int count) {
        registry.tell(new Part(names, new MessagePart(1, index, count), Optional.of(peer.ref())));
    }

    @Test
    void givenACopyInTwoParts_thenItIsMergedOnlyWhenItIsWhole_andItsSenderGetsWhatItLacks() {
        receive(Set.of("b"), 0, 2);
        assertEquals(Set.of("a"), read());

        receive(Set.of("c"), 1, 2);

        assertEquals(Set.of("a", "b", "c"), nextCopy());
        assertEquals(List.of(Set.of("a", "b", "c")), writes);
    }

    @Test
    void givenAPeerThatLacksNothing_thenOnlyADifferentDigestIsAnswered() {
        registry.tell(new Digest(Set.of("a").hashCode()));
        receive(Set.of("a", "b"), 0, 1);
        receive(Set.of("a", "b", "c"), 0, 1);

        registry.tell(new Digest(0));

        assertEquals(Set.of("a", "b", "c"), nextCopy());
    }

    @Test
    void givenADiskThatFails_thenThePeersGetAChange_andItsAnswerSaysThatItIsNotStored() {
        disk.completeExceptionally(new IOException("disk full"));

        add("b");

        assertEquals(Set.of("a", "b"), nextCopy());
        assertEquals(new Updated<>(Set.of("a"), Set.of("a", "b"), false), updates.receiveMessage());
    }

    @Test
    void givenARestartDuringAWrite_thenNoChangeIsLost_andTheWritesKeepTheirOrder() {
        add("b");
        registry.tell(new ReplicatedRegistry.Update<>(
                _ -> {
                    throw new IllegalStateException("the test makes the actor fail");
                },
                updates.ref()));
        add("c");
        assertEquals(Set.of("a", "b", "c"), read());
        assertEquals(List.of(Set.of("a", "b")), writes);

        disk.complete(null);

        assertEquals(new Updated<>(Set.of("a"), Set.of("a", "b"), true), updates.receiveMessage());
        assertEquals(new Updated<>(Set.of("a", "b"), Set.of("a", "b", "c"), true), updates.receiveMessage());
        assertEquals(List.of(Set.of("a", "b"), Set.of("a", "b", "c")), writes);
    }
}
