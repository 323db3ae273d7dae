package io.spg99.cluster.recovery;

import io.spg99.cluster.files.LastCopyFile;
import io.spg99.cluster.input.UserError;
import io.spg99.storage.backup.CopyPass;
import io.spg99.storage.backup.CopyRecords;
import io.spg99.storage.backup.CopyRefusedException;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.wal.TimelineId;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code spg99 backup copy}. {@link CopyPass} has the order of its work. All methods block.
 *
 * @param platform needed only if the bucket has several
 * @param keepDeleted how long the copy keeps what the source has deleted
 * @param archiveLag how long a commit may take to reach the bucket
 */
public record BackupCopy(
        Site site,
        Target target,
        Optional<String> platform,
        Duration keepDeleted,
        Duration archiveLag,
        Consumer<String> say) {

    private static final Logger LOG = LoggerFactory.getLogger(BackupCopy.class);

    /** Timelines at once, and objects of each. A layer has up to 256 MB, so the temporary files stay below 4 GB. */
    private static final int PARALLEL = 4;

    private static final int MOST_PROBLEMS = 100;

    /** The second bucket or the directory. */
    public interface Target {

        /** Returns its name for messages, without credentials. */
        String name();

        /** Opening it writes nothing. */
        Site.Bucket read() throws IOException;

        Site.Bucket write() throws IOException;
    }

    /**
     * Makes one pass, and returns true if the copy has passed its check.
     *
     * @throws UserError if the user must change something first
     */
    public boolean once() throws IOException {
        if (site.hasOwnCatalog()) {
            throw new UserError("a copy could not be recovered: " + Recovery.OWN_CATALOG);
        }
        try (Site.Bucket bucket = site.readBucket()) {
            CopyPass.Source source = source(bucket.objects());
            try (Site.Bucket unchanged = target.read()) {
                new CopyRecords(unchanged.objects()).requireTargetFor(source.platform());
            }
            try (Site.Bucket copy = target.write();
                    TemporaryDirectory scratch = TemporaryDirectory.create()) {
                return pass(source, copy.objects(), scratch);
            }
        } catch (CopyRefusedException e) {
            throw new UserError("cannot copy %s to %s: %s".formatted(site.bucketName(), target.name(), e.getMessage()));
        }
    }

    /** Begins a pass at each interval until the process ends. A pass that fails is reported, and ends nothing. */
    public void repeat(Duration interval) throws InterruptedIOException {
        while (true) {
            long began = System.nanoTime();
            try {
                once();
            } catch (UserError e) {
                say.accept("The pass has failed: " + e.getMessage());
            } catch (IOException | RuntimeException e) {
                LOG.error("a pass has failed", e);
                say.accept("The pass has failed: " + e.getMessage());
            }
            pause(interval.minusNanos(System.nanoTime() - began));
        }
    }

    private CopyPass.Source source(ObjectStore bucket) {
        try {
            TimelineId id = platformIn(bucket);
            Recoveries system = site.recoveries(bucket, id);
            int recovery = system.latestRecovery();
            if (!system.exists() || !system.isCreated(recovery)) {
                throw new UserError(("the platform in %s has not run since it was created or recovered, so nothing"
                                + " was copied: start it first")
                        .formatted(site.bucketName()));
            }
            return new CopyPass.Source(
                    bucket, id, system.base(recovery).timeline(), () -> system.latestRecovery() != recovery);
        } catch (IOException e) {
            throw new UserError(
                    "cannot read %s, so nothing was copied: %s".formatted(site.bucketName(), e.getMessage()));
        }
    }

    private TimelineId platformIn(ObjectStore bucket) throws IOException {
        List<String> found = bucket.listDirectories("system/").stream()
                .filter(name -> name.matches("[0-9a-f]{32}"))
                .toList();
        if (found.isEmpty()) {
            throw new UserError(("%s is empty, or has no platform in it, so nothing was copied: give the same --data,"
                            + " --config and environment as the platform has")
                    .formatted(site.bucketName()));
        }
        if (platform.map(id -> !found.contains(id)).orElse(found.size() > 1)) {
            throw new UserError("choose a platform of %s with --platform: %s"
                    .formatted(site.bucketName(), String.join(", ", found)));
        }
        return new TimelineId(platform.orElse(found.getFirst()));
    }

    private boolean pass(CopyPass.Source source, ObjectStore copy, TemporaryDirectory scratch) throws IOException {
        CopyProgress progress = new CopyProgress(say);
        CopyPass pass = new CopyPass(
                source,
                copy,
                new CopyPass.Settings(scratch.path(), keepDeleted, PARALLEL, Clock.systemUTC()),
                progress);
        Instant began = pass.beganAt().truncatedTo(ChronoUnit.MILLIS);
        say.accept("Copying %s to %s, with the commits up to %s UTC."
                .formatted(site.bucketName(), target.name(), Report.format(began)));
        if (archiveLag.isPositive()) {
            say.accept("Waiting %d s, until the last of them are in the bucket …".formatted(archiveLag.toSeconds()));
            pause(archiveLag);
        }
        CopyPass.Checked checked = pass.run(new CopyCheck(site, source.platform(), say));
        checked.problems().stream().limit(MOST_PROBLEMS).forEach(problem -> say.accept("  " + problem));
        say.accept("Copied %s in %d s."
                .formatted(
                        progress.copied(),
                        Duration.between(began, Instant.now()).toSeconds()));
        if (!checked.passed()) {
            say.accept("The check failed: a recovery from the copy would lose data. Run 'spg99 recover --check' to see"
                    + " whether the source lacks it too.");
            return false;
        }
        tellHealth(began);
        say.accept(
                "The check passed: the platform can be recovered from the copy, with the file of 'spg99 backup keys'.");
        return true;
    }

    private void tellHealth(Instant began) {
        try {
            if (!LastCopyFile.write(site.data(), began)) {
                say.accept("Health does not show this copy, because no node runs in %s.".formatted(site.data()));
            }
        } catch (IOException e) {
            say.accept("Warning: health does not show this copy, because %s cannot be written: %s"
                    .formatted(site.data().resolve(LastCopyFile.NAME), e));
        }
    }

    private static void pause(Duration time) throws InterruptedIOException {
        try {
            Thread.sleep(time);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("the copy was interrupted");
        }
    }
}
