package io.spg99.snapshot.backup;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.backup.CopyPass.Checked;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.storage.object.StoredObject;
import io.spg99.storage.safekeeper.LineageChunks;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.testrules.Seed;
import io.spg99.testrules.Slow;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What a pass verifies, mends and skips. {@code BackupCopyIT} recovers a platform from a mended copy. */
@Slow.Storage
class CopyVerificationTest {

    private static final Duration WEEK = Duration.ofDays(7);
    private static final Duration NEVER = Duration.ofDays(100_000_000);

    /** The first two are layers and run tables, whose names differ in their last digit. */
    private static final List<String> KINDS = List.of(
            "/layers/[^.]+0",
            "/layers/[^.]+F",
            "/layers/.+\\.copy",
            "/snapshots/.+",
            "/snapshot-copies/.+",
            "/wal/.+\\.zst",
            "/wal/.+\\.history",
            "/tail/.+",
            "/commits/summaries/.+",
            "/origin",
            "/logins",
            "/image\\.tar\\.zst",
            "/image\\.tar\\.zst\\.copy");

    private enum Harm {
        CHANGED,
        TRUNCATED,
        REMOVED
    }

    @TempDir
    private Path scratch;

    private final Random random = Seed.random();
    private final List<String> reread = new CopyOnWriteArrayList<>();

    private CopiedPlatform platform;
    private WatchedStore copy;

    @BeforeEach
    void startPlatform() throws IOException {
        platform = new CopiedPlatform();
        copy = new WatchedStore();
        for (String name : List.of("shop", "other")) {
            platform.create(name);
            platform.write(name);
        }
        platform.branch("shop", "preview");
        platform.writeEveryKind("shop");
    }

    private CopyPass begin(WatchedStore source, WatchedStore target, Duration verifyWithin) throws IOException {
        return new CopyPass(
                        new CopyPass.Source(
                                source,
                                CopiedPlatform.CATALOG.timeline(),
                                CopiedPlatform.CATALOG,
                                () -> false,
                                List::of),
                        target,
                        new CopyPass.Settings(scratch, WEEK, 1, platform.clock),
                        new CopyPass.Progress() {})
                .verifyingWithin(verifyWithin);
    }

    private Checked pass(WatchedStore source, WatchedStore target, Duration verifyWithin) throws IOException {
        CopyPass pass = begin(source, target, verifyWithin);
        return pass.run(trial -> platform.check(trial, pass));
    }

    /** Returns the databases that the pass names. */
    private Set<String> pass(Duration verifyWithin) throws IOException {
        return named(pass(platform.bucket, copy, verifyWithin));
    }

    private static Set<String> named(Checked checked) {
        return checked.problems().stream().map(line -> line.split(":", 2)[0]).collect(Collectors.toSet());
    }

    private TimelineId timeline(String name) {
        return platform.database(name).base().timeline();
    }

    /** The copy makes its own pins and records. */
    private static Map<String, String> checksums(WatchedStore store) throws IOException {
        Map<String, String> sums = new TreeMap<>();
        for (String key : store.list("")) {
            if (!key.startsWith("backup/") && !key.contains("/pins/")) {
                sums.put(key, CopyIndex.digest(Stream.of(HexFormat.of().formatHex(store.content(key)))));
            }
        }
        return sums;
    }

    /** The object keeps its time, as after the fault of a disk. */
    private void harm(WatchedStore store, String key, Harm harm) throws IOException {
        byte[] content = store.content(key).clone();
        switch (harm) {
            case CHANGED -> {
                // The sixth byte of a zstd frame only limits the decoder's memory.
                content[6 + random.nextInt(content.length - 6)] ^= (byte) 0xFF;
                store.rot(key, content);
            }
            case TRUNCATED -> store.rot(key, Arrays.copyOf(content, random.nextInt(content.length)));
            case REMOVED -> store.delete(key);
        }
    }

    private String anyOf(String kind) throws IOException {
        List<String> keys = platform.bucket.list("").stream()
                .filter(key -> key.matches(".*" + kind))
                .filter(key -> !key.contains(timeline("other").value())
                        && !key.contains(CopiedPlatform.CATALOG.timeline().value()))
                .toList();
        return keys.get(random.nextInt(keys.size()));
    }

    @Test
    void givenADamagedChunkThatOnlyTheCopyHas_thenItsTwinMendsIt() throws IOException {
        assertEquals(Set.of(), pass(WEEK));
        WalArchive archive = new WalArchive(copy, timeline("shop"), CopiedPlatform.SEGMENT);
        archive.keepLineageBefore(WalHistory.of(3, platform.database("shop").end()));
        LineageChunks.Chunk chunk = archive.chunks().list().getFirst();
        Map<String, String> intact = checksums(copy);

        for (String key : List.of(chunk.key(), chunk.copyKey())) {
            harm(copy, key, Harm.TRUNCATED);
            assertEquals(Set.of(), pass(Duration.ZERO));
            assertEquals(intact, checksums(copy));
        }

        harm(copy, chunk.key(), Harm.TRUNCATED);
        harm(copy, chunk.copyKey(), Harm.TRUNCATED);
        assertEquals(Set.of("shop"), pass(Duration.ZERO));
    }

    @Test
    void givenHarmToAnObjectOfEachKind_thenTheCopyIsIntactOrThePassNamesTheDatabase() throws IOException {
        assertEquals(Set.of(), pass(WEEK));
        Map<String, String> intact = checksums(copy);
        assertEquals(checksums(platform.bucket), intact);
        for (String kind : KINDS) {
            for (Harm harm : Harm.values()) {
                String key = anyOf(kind);
                String what = "seed=%d harm=%s object=%s".formatted(Seed.get(), harm, key);
                WatchedStore source = platform.bucket.duplicate();
                harm(source, key, harm);
                WatchedStore mended = copy.duplicate();
                harm(mended, key, harm);
                WatchedStore kept = copy.duplicate();
                WatchedStore first = new WatchedStore();

                assertEquals(Set.of(), named(pass(platform.bucket, mended, Duration.ZERO)), what);
                assertEquals(intact, checksums(mended), what);

                pass(source, kept, Duration.ZERO);
                assertEquals(intact, checksums(kept), what);

                Set<String> named = named(pass(source, first, Duration.ZERO));
                assertFalse(named.contains("other"), what);
                assertEquals(Optional.of(platform.databases()), platform.catalogIn(first), what);
                if (named.isEmpty()) {
                    assertTrue(intact.entrySet().containsAll(checksums(first).entrySet()), what);
                    assertEquals(List.of(), platform.check(first).problems(), what);
                }
                assertTrue(harm == Harm.REMOVED || !named.isEmpty() || isSpare(key, first), what);
            }
        }
    }

    @Test
    void givenThatTheSourceHasLostItsNewestManifest_whenTheCopyLosesALayerOfIt_thenAPassCopiesThatAgain()
            throws IOException {
        platform.write("other");
        assertEquals(Set.of(), pass(WEEK));
        Map<String, String> intact = checksums(copy);
        SnapshotStore snapshots = new SnapshotStore(platform.bucket, timeline("other"));
        List<ManifestHeads.Head> heads = new ManifestHeads(1).list(snapshots).readable();
        List<StoredObject> ofNewest = new ArrayList<>(heads.getLast().objects());
        heads.subList(0, heads.size() - 1).forEach(earlier -> ofNewest.removeAll(earlier.objects()));
        platform.bucket.delete(snapshots.manifests() + heads.getLast().name());
        copy.delete(ofNewest.getFirst().key());

        pass(Duration.ZERO);

        assertEquals(intact, checksums(copy));
    }

    /** Returns true if the pass has copied an intact twin instead. */
    private boolean isSpare(String key, WatchedStore target) throws IOException {
        return target.exists(key) && Arrays.equals(platform.bucket.content(key), target.content(key));
    }

    private String sharedLayer() throws IOException {
        return platform.snapshots("preview")
                .objectsOf(platform.snapshots("preview").newest().orElseThrow())
                .getFirst()
                .key();
    }

    @Test
    void givenASharedLayerThatIsDamagedOnBothSides_thenEachPassNamesItsUsersUntilTheSourceIsRepaired()
            throws IOException {
        pass(WEEK);
        String layer = sharedLayer();
        byte[] intact = platform.bucket.content(layer);
        harm(copy, layer, Harm.CHANGED);
        harm(platform.bucket, layer, Harm.CHANGED);

        assertEquals(Set.of("shop", "preview"), pass(Duration.ZERO));
        assertEquals(Set.of("shop", "preview"), pass(NEVER));

        platform.bucket.overwrite(layer, intact);
        assertEquals(Set.of(), pass(NEVER));
        assertArrayEquals(intact, copy.content(layer));
    }

    @Test
    void givenADamagedLayerAndNoEarlierStart_thenItIsCopiedButEachPassFails() throws IOException {
        platform.write("other");
        platform.expire("other");
        String layer =
                platform.bucket.list(platform.snapshots("other").layers()).getLast();
        harm(platform.bucket, layer, Harm.CHANGED);

        for (int number = 0; number < 2; number++) {
            Checked checked = pass(platform.bucket, copy, NEVER);
            assertEquals(Set.of("other"), named(checked));
            assertEquals(Set.of(), checked.lost());
        }
    }

    @Test
    void givenATimelineThatCannotBeRead_thenAllOthersAreCopied() throws IOException {
        platform.bucket.reads = key -> {
            if (key.contains(timeline("other") + "/wal/")) {
                throw new IOException("access denied");
            }
        };
        Checked checked = pass(platform.bucket, copy, WEEK);

        assertEquals(Set.of("other"), named(checked));
        assertTrue(checked.recoverable().containsAll(Set.of("shop", "preview")));
        assertEquals(Optional.of(platform.databases()), platform.catalogIn(copy));
        platform.bucket.reads = WatchedStore.Watcher.NONE;
        assertEquals(Set.of(), pass(WEEK));
    }

    @Test
    void givenALayerThatOnlyABranchNeeds_whenTheCopyLosesIt_thenTheNextPassCopiesItAgain() throws IOException {
        String layer = sharedLayer();
        platform.delete("shop");
        pass(NEVER);
        pass(NEVER);
        copy.delete(layer);

        assertEquals(Set.of(), pass(NEVER));
        assertArrayEquals(platform.bucket.content(layer), copy.content(layer));
    }

    @Test
    void givenADamagedTailThatTheSourceHasReplaced_thenItDoesNotFailThePasses() throws IOException {
        pass(WEEK);
        String tail =
                copy.list(TimelineCopy.prefix(timeline("other")) + "tail/").getLast();
        platform.write("other");
        harm(copy, tail, Harm.CHANGED);

        assertEquals(Set.of(), pass(Duration.ZERO));
        assertFalse(copy.exists(tail));
    }

    @Test
    void givenACopyOfAReleaseThatVerifiedNothing_thenTheNextPassVerifiesAndMendsAll() throws IOException {
        pass(WEEK);
        Map<String, String> intact = checksums(copy);
        copy.delete(CopyIndex.KEY);
        for (String notes : copy.list(CopyNotes.PREFIX)) {
            copy.overwrite(notes, CopyNotes.encodeLines("spg99 copy notes 1", Stream.of("version a/b 7-0")));
        }
        harm(copy, sharedLayer(), Harm.CHANGED);
        harm(copy, anyOf("/wal/.+\\.zst"), Harm.CHANGED);

        assertEquals(Set.of(), pass(NEVER));
        assertEquals(intact, checksums(copy));
    }

    /** Makes a pass whose check makes no request, and returns the keys and prefixes that it has asked for. */
    private List<String> requestsOfPass(Duration verifyWithin) throws IOException {
        List<String> requests = new CopyOnWriteArrayList<>();
        CopyPass pass = begin(platform.bucket, copy, verifyWithin);
        platform.bucket.reads = requests::add;
        copy.reads = key -> {
            requests.add(key);
            reread.add(key);
        };
        copy.writes = requests::add;
        pass.run(trial -> new Checked(List.of(), Set.of(), Set.of(), Map.of(), Optional.empty()));
        return requests;
    }

    @Test
    void givenUnchangedDatabases_thenEachCostsOneListingOfEachStoreEvenIfItsParentIsBusy() throws IOException {
        pass(NEVER);
        pass(NEVER);
        platform.write("shop");

        List<String> requests = requestsOfPass(NEVER);

        for (String name : List.of("other", "preview")) {
            assertEquals(
                    Collections.nCopies(2, TimelineCopy.prefix(timeline(name))),
                    requests.stream()
                            .filter(key -> key.contains(timeline(name).value()))
                            .toList());
        }
    }

    @Test
    void givenPassesForAWeek_thenEachObjectIsReadAgainAndNoPassReadsAll() throws IOException {
        pass(WEEK);
        List<String> layersAndWal = copy.list("timelines/").stream()
                .filter(key -> key.matches(".*/(layers|tail)/.*|.*\\.zst"))
                .toList();
        List<String> unread = new ArrayList<>(layersAndWal);
        for (int number = 0; number < 14; number++) {
            platform.pass(WEEK.dividedBy(14));
            reread.clear();
            requestsOfPass(WEEK);
            unread.removeAll(reread);
            assertTrue(layersAndWal.stream().filter(reread::contains).count() <= layersAndWal.size() / 2);
        }

        assertEquals(List.of(), unread);
    }

    @Test
    void givenAResultOfACheck_thenItIsReusedOnlyWhileItsFactsAndItsTimelineStay() throws IOException {
        assertEquals("first", checkOnce("facts", "first"));
        assertEquals("first", checkOnce("facts", "second"));
        assertEquals("third", checkOnce("other facts", "third"));
        platform.write("other");
        assertEquals("fourth", checkOnce("other facts", "fourth"));
        copy.deleteAll(platform.snapshots("other").layers());
        assertEquals("fifth", checkOnce("other facts", "fifth"));
    }

    private String checkOnce(String facts, String result) throws IOException {
        List<String> used = new ArrayList<>();
        CopyPass pass = begin(platform.bucket, copy, NEVER);
        pass.run(trial -> {
            pass.checkOnce(facts, List.of(timeline("other")), () -> Optional.of(result))
                    .ifPresent(used::add);
            return platform.check(trial);
        });
        return used.getFirst();
    }

    @Test
    void givenGoldenRecords_whenRead_thenTheyMeanWhatTheyMeant() throws IOException {
        Instant time = Instant.parse("2030-01-01T00:00:00Z");
        byte[] index = CopyNotes.encodeLines(
                "spg99 copy index 1",
                Stream.of(
                        "prefix images - 0a 1b 2030-01-01T00:00:00Z +1000000000-12-31T23:59:59.999999999Z",
                        "checked 2c yes"));
        byte[] notes =
                CopyNotes.encodeLines("spg99 copy notes 1", Stream.of("verified 2030-01-01T00:00:00Z", "damaged a/b"));

        CopyIndex read = CopyIndex.decode(index);

        assertEquals(Optional.of(new CopyIndex.Entry("-", "0a", "1b", time, Instant.MAX)), read.entry("images"));
        assertEquals(Optional.of("yes"), read.recall("2c"));
        assertArrayEquals(index, read.encode());
        assertEquals(Map.of(), CopyIndex.decode("damaged".getBytes(US_ASCII)).entries);
        assertEquals(new CopyNotes(time, Set.of("a/b"), Map.of()), CopyNotes.decode(notes));
    }
}
