package io.spg99.safekeeper.store;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.SafekeeperGroup;
import io.spg99.safekeeper.store.MemberIdClaim.Standing;
import io.spg99.storage.safekeeper.SafekeeperId;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which store has a Safekeeper's seat, over real directories; time is a number. */
class MemberIdClaimTest {

    private static final SafekeeperId SK1 = SafekeeperId.ALL.get(0);
    private static final SafekeeperId SK2 = SafekeeperId.ALL.get(1);
    private static final SafekeeperId SK3 = SafekeeperId.ALL.get(2);

    /** One store, and how to start it again. */
    private final class Store {
        private final SafekeeperId seat;
        private final Path directory;
        private MemberIdClaim claim;

        Store(SafekeeperId seat, String directory, boolean used) throws IOException {
            this.seat = seat;
            this.directory = Files.createDirectories(root.resolve(directory));
            this.claim = MemberIdClaim.open(this.directory, SafekeeperGroup.FIRST, seat, used, false, now);
        }

        void restart() throws IOException {
            claim = MemberIdClaim.open(directory, SafekeeperGroup.FIRST, seat, true, false, now);
        }

        Standing look() throws IOException {
            return claim.look(now);
        }

        String waits() throws IOException {
            return assertInstanceOf(Standing.Waiting.class, look()).why();
        }
    }

    @TempDir
    private Path root;

    private long now = 1_000_000_000L;

    private Store first;
    private Store second;
    private Store third;

    @BeforeEach
    void begin() throws IOException {
        first = new Store(SK1, "first", false);
        second = new Store(SK2, "second", false);
        third = new Store(SK3, "third", false);
        talk(first, second, third);
        for (Store store : List.of(first, second, third)) {
            store.claim.setWhole();
        }
        talk(first, second, third);
    }

    private void pass(java.time.Duration time) {
        now += time.toNanos();
    }

    /** Each hears all others, some times over. */
    private void talk(Store... there) throws IOException {
        for (int round = 0; round < 4; round++) {
            for (Store from : there) {
                for (Store to : there) {
                    if (!from.equals(to)) {
                        to.claim.hear(from.claim.store(), from.claim.seats(), false, now);
                    }
                }
                from.look();
            }
        }
    }

    /** The others are heard of until the new one has looked for long enough. */
    private void talkOn(Store... there) throws IOException {
        for (int second = 0; second < 6; second++) {
            pass(java.time.Duration.ofSeconds(1));
            talk(there);
        }
    }

    @Test
    void givenThreeNewStores_whenTheyHearOfEachOther_thenEachHasItsSeatUnderItsPlainName() throws IOException {
        assertEquals(new Standing.Seated(SK1), first.look());
        assertEquals(new Standing.Seated(SK2), second.look());
        assertEquals(new Standing.Seated(SK3), third.look());
    }

    @Test
    void givenAStoreOfAnEarlierVersion_whenNobodyAnswers_thenItHasItsSeat() throws IOException {
        Store earlier = new Store(SK1, "earlier", true);

        assertEquals(new Standing.Seated(SK1), earlier.look());
    }

    @Test
    void givenTheSameDirectoryOnAnotherMachine_thenItIsTheSameStore() throws IOException {
        Files.move(root.resolve("first"), root.resolve("moved"));
        Store moved = new Store(SK1, "moved", true);
        talk(moved, second, third);

        assertEquals(new Standing.Seated(SK1), moved.look());
        assertEquals(first.claim.store(), moved.claim.store());
    }

    @Test
    void givenAStoreThatIsThere_whenAnEmptyOneComesBesideIt_thenThatWaits() throws IOException {
        Store beside = new Store(SK1, "beside", false);
        talkOn(first, second, third, beside);

        assertTrue(beside.waits().contains("stop the other one if this one replaces it"), beside.waits());
        assertEquals(new Standing.Seated(SK1), first.look());
    }

    @Test
    void givenAStoreThatIsGone_whenAnEmptyOneComes_thenItHasTheSeatAndTheFormerNever() throws IOException {
        Store next = new Store(SK1, "next", false);
        talkOn(second, third, next);

        Standing.Seated seated = assertInstanceOf(Standing.Seated.class, next.look());
        assertEquals(SK1, seated.name().seat());
        assertTrue(seated.name().hasReplaced(SK1), seated::toString);
        assertTrue(second.claim.seats().names().contains(seated.name()), "on the second's disk");
        assertTrue(third.claim.seats().names().contains(seated.name()), "on the third's disk");

        first.restart();
        assertEquals(new Standing.Seated(SK1), first.look(), "it does not know yet");
        talk(first, second);
        assertEquals(new Standing.Replaced(seated.name()), first.look());
        first.restart();
        assertEquals(new Standing.Replaced(seated.name()), first.look(), "it knows without being told");
    }

    @Test
    void givenOnlyOneOther_whenAnEmptyOneComes_thenItWaitsForBoth() throws IOException {
        Store next = new Store(SK1, "next", false);
        talkOn(second, next);

        assertTrue(next.waits().startsWith("sk3 is unreachable"), next.waits());
    }

    @Test
    void givenBothKnewAndOneForgotToSay_whenTheNewStoreDiesMeanwhile_thenItHasTheSeatLater() throws IOException {
        Store next = new Store(SK1, "next", false);
        talkOn(second, third, next);
        SafekeeperId name = next.claim.name();
        next.restart();
        talk(next, second);

        assertEquals(new Standing.Seated(name), next.look());
    }

    @Test
    void givenAStoreThatLacksSomething_whenTheNextIsReplaced_thenThatWaitsUntilTheFirstIsWhole() throws IOException {
        Store next = new Store(SK1, "next", false);
        talkOn(second, third, next);
        Store another = new Store(SK2, "another", false);
        talkOn(next, third, another);

        assertTrue(another.waits().startsWith("sk1 must first copy"), another.waits());

        next.claim.setWhole();
        talkOn(next, third, another);
        assertInstanceOf(Standing.Seated.class, another.look());

        another.claim.setWhole();
        Store last = new Store(SK3, "last", false);
        talkOn(next, another, last);
        assertInstanceOf(Standing.Seated.class, last.look());
        List<Standing> former = new ArrayList<>();
        for (Store old : List.of(first, second, third)) {
            old.restart();
        }
        talk(first, second, third);
        for (Store old : List.of(first, second, third)) {
            former.add(old.look());
        }
        assertEquals(
                2,
                former.stream().filter(Standing.Replaced.class::isInstance).count(),
                "of the three former ones together no two work: " + former);
    }

    @Test
    void givenTwoEmptyOnes_whenTheyWantTheSameSeat_thenOneGetsIt() throws IOException {
        Store one = new Store(SK1, "one", false);
        Store two = new Store(SK1, "two", false);
        pass(MemberIdClaim.SILENCE);
        one.claim.hear(second.claim.store(), second.claim.seats(), false, now);
        one.claim.hear(third.claim.store(), third.claim.seats(), false, now);
        two.claim.hear(second.claim.store(), second.claim.seats(), false, now);
        two.claim.hear(third.claim.store(), third.claim.seats(), false, now);
        one.look();
        two.look();
        second.claim.hear(one.claim.store(), one.claim.seats(), false, now);
        third.claim.hear(two.claim.store(), two.claim.seats(), false, now);
        talkOn(one, two, second, third);

        long seated = 0;
        for (Store each : List.of(one, two)) {
            seated += each.look() instanceof Standing.Seated ? 1 : 0;
        }
        assertEquals(1, seated);
        assertEquals(second.claim.seats(), third.claim.seats());
    }

    /** What this version writes. */
    @Test
    void givenAGoldenFile_whenRead_thenItSaysWhoHasTheSeats() throws IOException {
        String golden = """
                {"format":1,"store":"9f31c07a","seated":2,"seats":{"holders":[\
                {"seat":"sk1","turn":2,"store":"9f31c07a","whole":false},{"seat":"sk2","turn":1,"store":"00c0ffee","whole":true}]}}
                """;
        StoreFile.Content content = new StoreFile.Content(
                "9f31c07a",
                2,
                new Seats(List.of(
                        new Seats.Holder(SK1, 2, "9f31c07a", false), new Seats.Holder(SK2, 1, "00c0ffee", true))),
                SafekeeperGroup.FIRST);

        String text = StoreFile.encode(content);

        assertEquals(golden, text.lines().findFirst().orElseThrow() + "\n");
        assertEquals(content, StoreFile.decode(golden + GOLDEN_CHECKSUM + "\n", root));
        assertThrows(
                IOException.class, () -> StoreFile.decode(golden.replace('9', '8') + GOLDEN_CHECKSUM + "\n", root));
    }

    private static final String GOLDEN_CHECKSUM = "c38c7c7f";

    private static final SafekeeperGroup SECOND = new SafekeeperGroup(2);

    @Test
    void givenAGoldenFileOfTheSecondGroup_whenOpenedInAnotherGroup_thenItIsRefused() throws IOException {
        String golden = """
                {"format":2,"store":"9f31c07a","seated":1,"seats":{"holders":[\
                {"seat":"sk1","turn":1,"store":"9f31c07a","whole":true}]},"group":2}
                f987b20f
                """;
        Files.writeString(root.resolve(StoreFile.NAME), golden);

        assertEquals(golden, StoreFile.encode(StoreFile.read(root)));
        assertEquals(
                SECOND, MemberIdClaim.open(root, SECOND, SK1, true, false, 0).group());
        IOException refusal = assertThrows(
                IOException.class, () -> MemberIdClaim.open(root, SafekeeperGroup.FIRST, SK1, true, false, 0));
        assertTrue(String.valueOf(refusal.getMessage()).contains("belongs to Safekeeper group 2"), refusal::getMessage);
    }

    @Test
    void givenTimelinesOfAnEarlierRelease_whenOpenedInTheSecondGroup_thenItIsRefused() {
        assertThrows(IOException.class, () -> MemberIdClaim.open(root, SECOND, SK1, true, false, 0));
    }

    @Test
    void givenADirectoryThatHasNeverServed_whenItsGroupIsCorrected_thenItForgetsTheOtherGroup() throws IOException {
        MemberIdClaim mistaken = MemberIdClaim.open(root, SafekeeperGroup.FIRST, SK1, false, false, 0);
        mistaken.hear("00c0ffee", Seats.NONE.with(new Seats.Holder(SK1, 1, "00c0ffee", true)), false, 0);

        MemberIdClaim corrected = MemberIdClaim.open(root, SECOND, SK1, false, false, 0);

        assertEquals(SECOND, corrected.group());
        assertEquals(Seats.NONE, corrected.seats());
    }
}
