package io.spg99.pageserver.integrity;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.pageserver.FirstBlocks;
import io.spg99.pageserver.ModelDatabase;
import io.spg99.pageserver.ModelRows;
import io.spg99.pageserver.TestCopy;
import io.spg99.pageserver.TestTimelines;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.storage.encryption.BucketKeys;
import io.spg99.storage.encryption.KeySource;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.LineageChunking;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;

/** The steps of one seed of {@link DamageTest}, and the rules that are checked after each. */
final class DamageRun implements AutoCloseable {

    enum Step {
        WRITE(3),
        SCATTERED_WRITE(2),
        SLEEP(2),
        BRANCH(2),
        COLLECT(3),
        PURGE(1),
        DAMAGE_SOURCE(6),
        DAMAGE_COPY(3),
        REPAIR(9),
        COPY(3),
        RECOVER(1);

        private final int weight;

        Step(int weight) {
            this.weight = weight;
        }
    }

    private static final int MOST_DATABASES = 4;

    private final Random random;
    private final RandomDamage damage;
    private final int comparedMoments;
    private final TestTimelines timelines;
    private final ObjectStore bucket;
    private final WalUploader uploader;
    private final RedoWorker worker;
    private final FirstBlocks blocks;
    private final List<ModelDatabase> databases = new ArrayList<>();
    private final Set<ModelDatabase> unrepaired = new HashSet<>();
    private TestCopy copy;
    private List<ModelDatabase> copied = List.of();

    /** @param comparedMoments how many earlier moments are read before and after each repair */
    DamageRun(long seed, int comparedMoments, boolean encrypted) throws Exception {
        this.timelines = TestTimelines.inTestData(
                new LineageChunking(3),
                encrypted ? Optional.of(KeySource.of(BucketKeys.generate(), "the test")) : Optional.empty());
        this.bucket = timelines.objects;
        this.uploader = timelines.uploader();
        this.worker = timelines.redoWorker(bucket).withPatches(() -> true).keepingFiles(1L << 30);
        this.blocks = new FirstBlocks(timelines.images.files(timelines.images.key()));
        this.copy = new TestCopy(timelines);
        this.random = new Random(seed);
        this.damage = new RandomDamage(new Random(random.nextLong()), encrypted);
        this.comparedMoments = comparedMoments;
        create();
        take(Step.SLEEP, databases.getFirst());
        // A history without damage needs no reads, and brings a short run to the states that matter.
        List<Step> history =
                Arrays.asList(Step.WRITE, Step.SCATTERED_WRITE, Step.COPY, Step.WRITE, Step.SCATTERED_WRITE);
        Collections.shuffle(history, random);
        for (Step step : history) {
            take(step, databases.getFirst());
            if (step == Step.WRITE) {
                take(Step.SLEEP, databases.getFirst());
            }
        }
        // The first cut waits for a move of the horizon, which can take one more chunk.
        for (int round = 0; round < 3 && !databases.getFirst().lineage().isCut(); round++) {
            take(Step.WRITE, databases.getFirst());
            take(Step.SLEEP, databases.getFirst());
        }
        assertTrue(databases.getFirst().lineage().isCut(), "the history has no cut");
        blocks.remember(bucket, ids(databases));
    }

    private void create() throws IOException {
        databases.add(ModelDatabase.create(timelines, uploader, worker));
        blocks.remember(bucket, ids(databases));
    }

    /** Takes a step, and reads the database and a branch of it. */
    void next(Consumer<String> log) throws IOException {
        ModelDatabase database = random.nextBoolean() ? databases.getFirst() : any(databases);
        Step step = any(Arrays.stream(Step.values())
                .filter(one -> isPossible(one, database))
                .flatMap(one -> Collections.nCopies(one.weight, one).stream())
                .toList());
        log.accept(step + " " + database.base.timeline());
        log.accept(take(step, database));
        blocks.remember(bucket, ids(databases));
        ModelDatabase read = databases.contains(database) ? database : databases.getFirst();
        // A server that has run through a repair may need a restart, so an error counts only if it comes again.
        if (read.hasWriters() && !read.read().isEmpty() && findsNoDamage(read)) {
            assertEquals(Map.of(), read.read(), "a verification finds nothing, but the database fails");
        }
        ModelDatabase.Moment moment = any(read.archivedMoments());
        Map<String, String> errors = read.readBranch(moment);
        if (!errors.isEmpty() && isRetained(read, moment)) {
            assertFalse(findsNoDamage(read), "a verification finds nothing, but a branch fails: " + errors);
        }
    }

    private boolean isPossible(Step step, ModelDatabase database) {
        return switch (step) {
            case WRITE, SCATTERED_WRITE, SLEEP -> database.hasWriters();
            case BRANCH -> databases.size() < MOST_DATABASES;
            case PURGE -> databases.stream().anyMatch(other -> other.hasWriters() && !other.equals(database));
            case DAMAGE_COPY, RECOVER -> !copied.isEmpty();
            case REPAIR -> unrepaired.contains(database);
            case COLLECT, DAMAGE_SOURCE, COPY -> true;
        };
    }

    private String take(Step step, ModelDatabase database) throws IOException {
        return switch (step) {
            case WRITE -> write(database, database.rows().anyWrite(random));
            case SCATTERED_WRITE -> write(database, database.rows().scatteredUpdate(random));
            case SLEEP -> unlessDamaged(database, () -> database.sleep(uploader, worker));
            case BRANCH -> keepBranch(database, any(database.archivedMoments()));
            case COLLECT -> unlessDamaged(database, () -> collect(database));
            case PURGE -> purge(database);
            case DAMAGE_SOURCE -> {
                unrepaired.add(database);
                yield damage.harm(timelines.root.resolve("objects"), database.base.timeline());
            }
            case DAMAGE_COPY -> damage.harm(copy.directory, any(copied).base.timeline());
            case REPAIR -> repair(database);
            case COPY -> copy();
            case RECOVER -> recover();
        };
    }

    private interface Action {
        void run() throws IOException;
    }

    /** Runs what may fail only if something is damaged. */
    private String unlessDamaged(ModelDatabase database, Action action) throws IOException {
        try {
            action.run();
            return "done";
        } catch (IOException e) {
            if (findsNoDamage(database)) {
                throw e;
            }
            return e.toString();
        }
    }

    private String write(ModelDatabase database, ModelRows.Change change) throws IOException {
        Optional<RedoWorker> snapshot = random.nextInt(4) > 0 ? Optional.of(worker) : Optional.empty();
        return unlessDamaged(database, () -> database.write(change, uploader, snapshot));
    }

    /** No grace period protects a server's snapshot here, so the server ends first. */
    private void collect(ModelDatabase database) throws IOException {
        databases.forEach(ModelDatabase::kill);
        database.collect(random.nextInt(5) == 0 ? Instant.now() : Instant.EPOCH);
    }

    private String purge(ModelDatabase database) throws IOException {
        databases.remove(database);
        database.purge();
        return "done";
    }

    private String keepBranch(ModelDatabase parent, ModelDatabase.Moment moment) {
        try {
            databases.add(parent.branch(moment));
            return "made " + databases.getLast().base.timeline();
        } catch (IOException e) {
            return e.toString();
        }
    }

    private String repair(ModelDatabase database) throws IOException {
        unrepaired.remove(database);
        List<ModelDatabase.Moment> moments =
                new ArrayList<>(database.archivedMoments().reversed());
        Collections.shuffle(moments.subList(1, moments.size()), new Random(random.nextLong()));
        moments = moments.subList(0, Math.min(moments.size(), 1 + comparedMoments));
        Map<String, String> before = errorsAt(database, moments);
        Map<String, BitSet> readable = blocks.readable(bucket, ids(databases));

        IntegrityReport report = database.inspect(Inspection.Mode.REPAIR, uploader);

        FirstBlocks.assertKept(readable, blocks.readable(bucket, ids(databases)));
        Map<String, String> after = errorsAt(database, moments);
        after.keySet().removeAll(before.keySet());
        assertEquals(Map.of(), after, () -> "this could be read before the repair " + report);
        return "repaired " + remedies(report.repaired()) + ", left " + remedies(report.damage());
    }

    private static List<String> remedies(List<Damage> all) {
        return all.stream()
                .map(one -> one.kind() + " " + one.effect() + ": " + one.remedy())
                .toList();
    }

    /** Returns the errors of the database and of branches, by moment and table. */
    private Map<String, String> errorsAt(ModelDatabase database, List<ModelDatabase.Moment> moments)
            throws IOException {
        Map<String, String> errors = new TreeMap<>(database.hasWriters() ? database.read() : Map.of());
        for (ModelDatabase.Moment moment : moments) {
            database.readBranch(moment).forEach((table, error) -> errors.put(moment.lsn() + " " + table, error));
        }
        return errors;
    }

    private String copy() throws IOException {
        Map<String, BitSet> readable = blocks.readable(copy.objects, ids(databases));
        List<String> problems = copy.pass(
                databases.stream().map(ModelDatabase::stored).toList(),
                random.nextInt(4) == 0 ? Duration.ZERO : Duration.ofDays(7));
        copied = databases.stream().map(ModelDatabase::new).toList();
        FirstBlocks.assertKept(readable, blocks.readable(copy.objects, ids(databases)));
        for (ModelDatabase database : problems.isEmpty() ? copied : List.<ModelDatabase>of()) {
            assertEquals(
                    List.of(),
                    harmful(verifier(copy.objects, database).allowingGaps(true)),
                    "the pass has reported no problem");
        }
        return "problems: " + problems;
    }

    /** As in 'spg99 recover', each database continues on a new timeline, and the former one keeps its history. */
    private String recover() throws IOException {
        databases.forEach(ModelDatabase::discard);
        ids(databases).forEach(uploader::forget);
        databases.clear();
        copy.replaceBucket();
        List<String> results = new ArrayList<>();
        List<ModelDatabase> former = copied.stream().limit(MOST_DATABASES / 2).toList();
        for (ModelDatabase database : former) {
            results.add(keepBranch(database, database.archivedMoments().getLast()));
        }
        if (databases.isEmpty()) {
            create();
        }
        databases.addAll(former);
        unrepaired.addAll(former);
        copy = new TestCopy(timelines);
        copied = List.of();
        return results.toString();
    }

    private static DatabaseVerifier verifier(ObjectStore objects, ModelDatabase database) {
        return new DatabaseVerifier(objects, TestTimelines.OWNER, List.of(database.stored()), true, Duration.ZERO);
    }

    private static List<Damage> harmful(DatabaseVerifier verifier) throws IOException {
        return verifier.verify().stream()
                .filter(one -> one.effect() != Damage.Effect.NONE)
                .toList();
    }

    private boolean findsNoDamage(ModelDatabase database) throws IOException {
        return verifier(bucket, database).verify().isEmpty();
    }

    private boolean isRetained(ModelDatabase database, ModelDatabase.Moment moment) throws IOException {
        TimelineId id = database.base.timeline();
        return new SnapshotStore(bucket, id).newestUpTo(moment.lsn()).isPresent();
    }

    private static List<TimelineId> ids(List<ModelDatabase> some) {
        return some.stream().map(database -> database.base.timeline()).toList();
    }

    private <T> T any(List<T> choices) {
        return choices.get((int) (random.nextDouble() * choices.size()));
    }

    @Override
    public void close() throws IOException {
        databases.forEach(ModelDatabase::kill);
        timelines.close();
    }
}
