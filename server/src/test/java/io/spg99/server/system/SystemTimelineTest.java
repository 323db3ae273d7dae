package io.spg99.server.system;

import static io.spg99.server.system.SystemFixtures.systemTimeline;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import com.typesafe.config.ConfigFactory;
import io.spg99.lifecycle.model.Base;
import io.spg99.operations.rotation.DerivedId;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.storage.object.LocalObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SystemTimelineTest {

    private static final byte[] KEY = {1, 2, 3};

    @TempDir
    private Path directory;

    private final AtomicLong made = new AtomicLong();
    private SystemTimeline timeline;

    @BeforeEach
    void open() throws IOException {
        timeline = systemTimeline(new LocalObjectStore(directory), DerivedId.ofPlatform(KEY));
    }

    private Base make(TimelineId id) {
        long number = made.incrementAndGet();
        return new Base("pg17", new TimelineBase(id, number, 1 << 22, new Lsn(1 << 22), new byte[] {4, 5}));
    }

    @Test
    void givenABeginning_whenAnybodyAsks_thenItIsTheOneThatWasDecidedFirst() throws IOException {
        Base first = timeline.base(this::make);
        Base again = systemTimeline(new LocalObjectStore(directory), DerivedId.ofPlatform(KEY))
                .base(this::make);
        assertEquals(1, again.timeline().systemIdentifier());
        assertEquals(first.timeline().start(), again.timeline().start());
        assertArrayEquals(first.timeline().firstWal(), again.timeline().firstWal());
        assertEquals(timeline.id(), again.timeline().timeline());
    }

    @Test
    void givenTwoPlatformsInOneBucket_thenEachHasItsOwn() throws IOException {
        timeline.base(this::make);
        timeline.setCreated();
        SystemTimeline other = systemTimeline(new LocalObjectStore(directory), DerivedId.ofPlatform(new byte[] {9}));
        assertNotEquals(timeline.id(), other.id());
        assertEquals(2, other.base(this::make).timeline().systemIdentifier());
        assertFalse(other.isCreated());
        assertTrue(timeline.isCreated());
    }

    @Test
    void givenABucketThatIsNotShared_thenOnlyItsFirstPlatformBegins() throws IOException {
        Config notShared = ConfigFactory.parseString("spg99.object-storage.shared = false");
        timeline.configuredBy(notShared).base(this::make);
        SystemTimeline other = systemTimeline(new LocalObjectStore(directory), DerivedId.ofPlatform(new byte[] {9}));

        assertThrows(IOException.class, () -> other.configuredBy(notShared).base(this::make));
        assertTrue(other.configuredBy(notShared).mismatch().orElseThrow().contains("already has another platform"));
        assertFalse(other.exists());

        // Platforms that have shared a bucket before go on.
        other.base(this::make);
        assertEquals(Optional.empty(), other.configuredBy(notShared).mismatch());
    }

    @Test
    void givenAWrongBit_thenTheCopyIsUsedOrTheDamageIsNamed() throws IOException {
        long identifier = timeline.base(this::make).timeline().systemIdentifier();
        Path object = directory.resolve("system").resolve(timeline.id().value()).resolve("begin");
        byte[] bytes = Files.readAllBytes(object);
        bytes[20] ^= 1;
        Files.write(object, bytes);
        assertEquals(identifier, timeline.base(this::make).timeline().systemIdentifier());
        Files.delete(object);
        assertEquals(identifier, timeline.base(this::make).timeline().systemIdentifier());

        Files.write(object, bytes);
        Files.write(object.resolveSibling("begin.copy"), bytes);
        assertTrue(assertThrows(IOException.class, () -> timeline.base(this::make))
                .toString()
                .contains("damaged"));
    }

    @Test
    void givenTheCopyOfAnotherPlatform_thenNoNewPlatformBeginsInIt() throws IOException {
        LocalObjectStore copy = new LocalObjectStore(directory);
        copy.putIfAbsent("backup/platform/" + "a".repeat(32), new byte[0]);

        assertTrue(timeline.mismatch().orElseThrow().contains("run 'spg99 recover' on it"));
        assertThrows(IOException.class, () -> timeline.base(this::make));
        assertEquals(List.of(), copy.list("system/"));
    }

    /** As the program writes it that knows format 1. */
    @Test
    void givenFormatOne_thenItIsRead() throws IOException {
        Path object = directory.resolve("system").resolve(timeline.id().value()).resolve("begin");
        Files.createDirectories(object.getParent());
        Files.writeString(object, """
                {"format":1,"image":"pg17","systemIdentifier":7,"segmentSize":4194304,"start":4194304,"firstWal":"BAU="}
                1537ce85
                """);
        assertEquals(7, timeline.base(this::make).timeline().systemIdentifier());
    }

    private SystemTimeline restarted() throws IOException {
        return new SystemTimeline(new LocalObjectStore(directory), timeline.id(), timeline.latestRecovery());
    }

    private Base recover(int number) throws IOException {
        Base base = make(timeline.successorId(number, timeline.id(), new Lsn(1 << 23)));
        assertTrue(timeline.putSuccessor(number, base));
        return base;
    }

    @Test
    void givenRecoveries_whenANodeStarts_thenTheHighestIsCurrentAndNotYetCreated() throws IOException {
        timeline.base(this::make);
        timeline.setCreated();
        List<TimelineId> ids = new ArrayList<>(List.of(timeline.id()));
        for (int number = 1; number <= 10; number++) {
            ids.addFirst(recover(number).timeline().timeline());
        }

        SystemTimeline node = restarted();

        assertEquals(10, node.recovery());
        assertEquals(ids.getFirst(), node.base(this::make).timeline().timeline());
        assertEquals(ids.subList(1, ids.size()), node.formerTimelines());
        assertFalse(node.isCreated());
        node.setCreated();
        assertTrue(restarted().isCreated());
        assertFalse(node.isCreated(9));
    }

    @Test
    void givenARecovery_whenItsNumberIsStoredAgain_thenTheFirstStays() throws IOException {
        Base first = recover(1);

        assertFalse(timeline.putSuccessor(1, make(timeline.id())));

        assertEquals(first.timeline().timeline(), timeline.base(1).timeline().timeline());
    }

    @Test
    void givenANodeFromBeforeARecovery_thenItKeepsItsNumberAndStartsNoSystemDatabase() throws IOException {
        timeline.base(this::make);

        recover(1);

        assertEquals(0, timeline.recovery());
        assertTrue(assertThrows(IOException.class, () -> timeline.base(this::make))
                .toString()
                .contains("this node is from before"));
    }

    @Test
    void givenARecoveryInFormatOne_thenItIsWrittenAndReadAsTheGoldenBytes() throws IOException {
        TimelineId id = new TimelineId("ab".repeat(16));

        timeline.putSuccessor(3, make(id));

        assertEquals(
                """
                {"format":1,"timeline":"abababababababababababababababab","begin":{"format":1,\
                "image":"pg17","systemIdentifier":1,"segmentSize":4194304,"start":4194304,"firstWal":"BAU="}}
                a6fbc430
                """, Files.readString(directory.resolve("system/" + timeline.id() + "/recoveries/000000003/begin")));
        assertEquals(id, restarted().base(this::make).timeline().timeline());
    }
}
