package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.operations.files.CopyKeysFile;
import io.spg99.operations.files.LastCopyFile;
import io.spg99.operations.files.SavedKeysFile;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyPass;
import io.spg99.snapshot.backup.CopyRecords;
import io.spg99.snapshot.backup.CopyRefusedException;
import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.object.ObjectStore;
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
 * @param archiveLag how long a pass waits for the latest commits to reach the bucket
 */
public record BackupCopy(
        PlatformSite site,
        Target target,
        Optional<String> platform,
        Duration keepDeleted,
        Duration archiveLag,
        Consumer<String> say) {

    private static final Logger LOG = LoggerFactory.getLogger(BackupCopy.class);

    /**
     * This many timelines are copied at once. The number exceeds that of transfers, because a small timeline mostly
     * waits for listings.
     */
    private static final int PARALLEL = 32;

    /** An idle database and an idle catalog prove that they are archived every ten and five minutes. */
    private static final Duration USUAL_LAG = Duration.ofMinutes(15);

    private static final int MOST_PROBLEMS = 100;

    /** The second bucket or the directory. */
    public interface Target {

        /** Returns its name for messages, without credentials. */
        String name();

        /** Opens the target without writing to it. */
        PlatformSite.Bucket read() throws IOException;

        /**
         * @param usedBySource the fingerprints of the source's keys; a key that they retire must not encrypt the copy
         */
        PlatformSite.Bucket write(List<String> usedBySource) throws IOException;
    }

    /**
     * Makes one pass, and returns true if the copy has passed its check.
     *
     * @param verifyWithin the passes read every object of the copy again within this time
     * @throws UserError if the user must change something first
     */
    public boolean once(Duration verifyWithin) throws IOException {
        if (site.hasOwnCatalog()) {
            throw new UserError("a copy could not be recovered: " + PlatformRecovery.OWN_CATALOG);
        }
        try (PlatformSite.Bucket bucket = site.readBucket()) {
            CopyPass.Source source = source(bucket.objects());
            requireTargetFor(source.platform());
            try (PlatformSite.Bucket copy = target.write(bucket.checkKeys());
                    TemporaryDirectory scratch = TemporaryDirectory.create()) {
                say.accept("Copying %s to %s.".formatted(site.bucketName(), target.name()));
                say.accept(copy.encryptingKey()
                        .map("The copy is encrypted with the bucket key %s."::formatted)
                        .orElse("The copy is not encrypted."));
                boolean passed = pass(source, copy.objects(), scratch, verifyWithin);
                reportOwnKeys(copy.checkKeys(), bucket.checkKeys());
                return passed;
            }
        } catch (CopyRefusedException | BucketKeyException e) {
            throw refusal(String.valueOf(e.getMessage()));
        }
    }

    /** Checks the target, and writes nothing. */
    void requireTargetFor(TimelineId source) throws IOException {
        try (PlatformSite.Bucket unchanged = target.read()) {
            new CopyRecords(unchanged.objects()).requireTargetFor(source);
        } catch (BucketKeyException e) {
            throw refusal(e.reason() + ": " + fixForTarget(e));
        }
    }

    private UserError refusal(String why) {
        return new UserError("cannot copy %s to %s: %s".formatted(site.bucketName(), target.name(), why));
    }

    /** The platform's keys have just opened its bucket, so the copy's setting is what is missing. */
    private String fixForTarget(BucketKeyException refused) {
        if (!site.copyKeyFile().equals(site.keyFile())) {
            return refused.fix();
        }
        return refused.missingKeys().isEmpty()
                ? "if this is a plain copy, set SPG99_BACKUP_KEY_FILE or spg99.backup.key-file to none. Otherwise name"
                        + " an empty target"
                : "if the copy has keys of its own, name their file in SPG99_BACKUP_KEY_FILE or spg99.backup.key-file";
    }

    /**
     * Begins a pass at each interval until the process ends. A pass that fails is reported, and ends nothing.
     *
     * @param verifyWithin as for {@link #once(Duration)}
     */
    public void repeat(Duration interval, Duration verifyWithin) throws InterruptedIOException {
        while (true) {
            long began = System.nanoTime();
            try {
                once(verifyWithin);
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
            TimelineId id = PlatformChoice.find(site, bucket, platform, "copied");
            RecoveryRecords system = site.recoveries(bucket, id);
            int recovery = system.latestRecovery();
            if (!system.exists() || !system.isCreated(recovery)) {
                throw new UserError(("the platform in %s has not run since it was created or recovered, so nothing"
                                + " was copied: start it first")
                        .formatted(site.bucketName()));
            }
            return new CopyPass.Source(
                    bucket,
                    id,
                    system.base(recovery).timeline(),
                    () -> system.latestRecovery() != recovery,
                    () -> system.deferredDeletions(recovery));
        } catch (IOException e) {
            throw new UserError(
                    "cannot read %s, so nothing was copied: %s".formatted(site.bucketName(), e.getMessage()));
        }
    }

    private boolean pass(CopyPass.Source source, ObjectStore copy, TemporaryDirectory scratch, Duration verifyWithin)
            throws IOException {
        CopyProgress progress = new CopyProgress(say);
        CopyPass pass = new CopyPass(
                        source,
                        copy,
                        new CopyPass.Settings(scratch.path(), keepDeleted, PARALLEL, Clock.systemUTC()),
                        progress)
                .verifyingWithin(verifyWithin);
        if (archiveLag.isPositive()) {
            say.accept("Waiting %d s for the latest commits to reach the bucket …".formatted(archiveLag.toSeconds()));
            pause(archiveLag);
        }
        try (CopyCheck check = new CopyCheck(site, source.platform(), pass, say)) {
            CopyPass.Checked checked = pass.run(check);
            say.accept("Copied and verified %s, and read %s of the copy again, in %d s."
                    .formatted(
                            progress.copied(),
                            progress.reread(),
                            Duration.between(pass.beganAt(), Instant.now()).toSeconds()));
            report(pass, checked, check.momentsOf(checked));
            return checked.passed();
        }
    }

    private void report(CopyPass pass, CopyPass.Checked checked, CopyMoments moments) {
        if (pass.isComplete()) {
            moments.print(say);
        }
        if (!checked.passed()) {
            say.accept("These databases have a problem:");
            checked.problems().stream().limit(MOST_PROBLEMS).forEach(problem -> say.accept("  " + problem));
            say.accept(
                    pass.isComplete()
                            ? "All other databases are copied, and can be recovered."
                            : "The copy keeps its earlier catalog, because only that recovers one of them. A newer"
                                    + " database is an unknown timeline after a recovery.");
            say.accept("The check failed: a recovery from the copy could lose data. Run 'spg99 db verify' for these"
                    + " databases, to see whether the source is damaged.");
            return;
        }
        Instant oldest = moments.oldest().truncatedTo(ChronoUnit.MILLIS);
        if (oldest.plus(USUAL_LAG).isBefore(pass.beganAt())) {
            say.accept("Warning: the bucket proves nothing after the oldest of these moments. If the platform has run"
                    + " since then, its WAL is not being archived: see 'spg99 status'.");
        }
        tellHealth(oldest);
        say.accept("The check passed: the platform can be recovered from the copy, with the commits up to %s UTC."
                .formatted(RecoveryReport.format(oldest)));
    }

    /** Tells health of the keys that only the copy has. It also warns, because this machine may have no node. */
    void reportOwnKeys(List<String> ofCopy, List<String> ofSource) {
        List<String> own =
                ofCopy.stream().filter(key -> !ofSource.contains(key)).toList();
        try {
            CopyKeysFile.write(site.data(), own);
        } catch (IOException e) {
            say.accept("Warning: health does not know the keys of this copy, because %s cannot be written: %s"
                    .formatted(site.data().resolve(CopyKeysFile.NAME), e));
        }
        List<String> saved = SavedKeysFile.read(site.data());
        own.stream()
                .filter(key -> !saved.contains(key))
                .forEach(key -> say.accept(("Warning: the copy needs the bucket key %s, and this machine has no record"
                                + " that it is saved. Run 'spg99 backup keys' with the same spg99.backup.key-file.")
                        .formatted(key)));
    }

    private void tellHealth(Instant oldest) {
        try {
            if (!LastCopyFile.write(site.data(), oldest, keepDeleted)) {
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
