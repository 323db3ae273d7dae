package io.spg99.pageserver;

import io.spg99.base.file.FileTree;
import io.spg99.pageserver.integrity.DatabaseVerifier;
import io.spg99.snapshot.backup.CopyPass;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** A copy of the bucket of {@link TestTimelines}, made by real passes. A timeline without commits stands for the catalog. */
public final class TestCopy {

    public final Path directory;
    public final ObjectStore objects;
    private final TestTimelines timelines;
    private final TimelineBase catalog;

    public TestCopy(TestTimelines timelines) throws IOException {
        this.timelines = timelines;
        this.directory = Files.createTempDirectory(timelines.root, "copy");
        this.objects = timelines.storeIn(directory);
        this.catalog = timelines.newBase();
    }

    /**
     * Makes a pass that reads all objects of the copy again, and returns the problems that it reports.
     *
     * @param delay how long the copy keeps what the source has deleted
     */
    public List<String> pass(List<StoredTimeline> databases, Duration delay) throws IOException {
        Path scratch = Files.createTempDirectory(timelines.root, "pass");
        CopyPass pass = new CopyPass(
                        new CopyPass.Source(timelines.objects, catalog.timeline(), catalog, () -> false, List::of),
                        objects,
                        new CopyPass.Settings(scratch, delay, 1, Clock.systemUTC()),
                        new CopyPass.Progress() {})
                .verifyingWithin(Duration.ZERO);
        return pass.run(copy -> check(copy, pass, databases)).problems();
    }

    private static CopyPass.Checked check(ObjectStore copy, CopyPass pass, List<StoredTimeline> databases)
            throws IOException {
        List<String> problems = new ArrayList<>();
        for (StoredTimeline database : databases) {
            problems.addAll(pass.faultsOf(database.id()));
            new DatabaseVerifier(copy, TestTimelines.OWNER, List.of(database), false, Duration.ZERO)
                    .allowingGaps(true).verify().stream()
                            .filter(damage -> damage.effect() != Damage.Effect.NONE)
                            .forEach(damage -> problems.add(damage.toString()));
        }
        return new CopyPass.Checked(
                problems,
                Set.of(),
                Set.of(),
                Map.of("all", databases.stream().map(StoredTimeline::id).toList()),
                Optional.empty());
    }

    /** Makes the copy's timelines those of the bucket, as an operator does before a recovery. */
    public void replaceBucket() throws IOException {
        for (String part : List.of("timelines", "parents", "deleted")) {
            Path inBucket = timelines.root.resolve("objects").resolve(part);
            FileTree.delete(inBucket);
            if (Files.exists(directory.resolve(part))) {
                Files.move(directory.resolve(part), inBucket);
            }
        }
    }
}
