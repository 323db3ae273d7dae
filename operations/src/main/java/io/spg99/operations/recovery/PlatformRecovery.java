package io.spg99.operations.recovery;

import com.typesafe.config.ConfigUtil;
import io.spg99.base.input.NodeAddresses;
import io.spg99.base.input.TextFile;
import io.spg99.base.input.UserError;
import io.spg99.catalog.secret.PlatformKeyRows.Fingerprints;
import io.spg99.lifecycle.model.Base;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.recovery.DatabaseAssessment.Verdict;
import io.spg99.operations.rotation.Rotations;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.backup.CopyRecords;
import io.spg99.snapshot.backup.CopyRecords.CompletePass;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * {@code spg99 recover}. A check and a recovery begin alike: they recover the system database in an overlay, and
 * report on each of its databases. A recovery then seals the system database in the bucket. The other databases are
 * sealed by their actors, once the platform runs. All methods block.
 */
public final class PlatformRecovery {

    static final String OWN_CATALOG = "'spg99 recover' does not work with spg99.catalog.url, because tenants and"
            + " databases are then listed on that server and not in the bucket. Keep dumps of the databases";

    static final String EARLIER_RELEASES =
            "Earlier releases kept the newest WAL only on the Safekeepers: if two of those remain, start the platform"
                    + " on them instead";

    private static final Logger LOG = LoggerFactory.getLogger(PlatformRecovery.class);

    /** A running platform deletes objects and databases during a check, so a problem counts only if it stays. */
    private static final int CHECK_ROUNDS = 3;

    /** After two such pauses, the catalog in the bucket contains all that happened before the first round. */
    private static final Duration ROUND_PAUSE = Duration.ofSeconds(5);

    /** Reading more would delay a recovery by minutes. */
    private static final long READ_LIMIT = 4L << 30;

    private enum KeyOrigin {
        FILE,
        /** A key may have been rotated after the file was saved. */
        OUTDATED_FILE,
        /** The keys are new, except for those that the data directory still has. */
        NO_FILE
    }

    private final PlatformSite site;
    private final PlatformKeys keys;
    private final boolean replay;
    private final KeyOrigin origin;
    private final long readLimit;
    private final Consumer<String> say;

    private PlatformRecovery(
            PlatformSite site,
            PlatformKeys keys,
            boolean replay,
            KeyOrigin origin,
            long readLimit,
            Consumer<String> say) {
        this.site = site;
        this.keys = keys;
        this.replay = replay;
        this.origin = origin;
        this.readLimit = readLimit;
        this.say = say;
    }

    /**
     * Reads the key file.
     *
     * @param replay each database is sealed in an overlay, instead of only having its objects checked
     * @throws UserError here and in the other methods, if the user must change something first
     */
    public static PlatformRecovery open(
            PlatformSite site, Path keyFile, Passphrase passphrase, boolean replay, Consumer<String> say)
            throws IOException {
        requireCatalogInBucket(site);
        KeyFile file = KeyFile.parse(keyFile.toString(), TextFile.read("--keys", keyFile));
        return new PlatformRecovery(site, file.decrypt(passphrase.read()), replay, KeyOrigin.FILE, READ_LIMIT, say);
    }

    /**
     * Like {@link #open}, for a platform whose keys were not saved.
     *
     * @param platform needed only if the bucket has several
     */
    public static PlatformRecovery withoutKeyFile(
            PlatformSite site, Optional<String> platform, boolean replay, Consumer<String> say) throws IOException {
        requireCatalogInBucket(site);
        TimelineId id;
        try (PlatformSite.Bucket bucket = RecoveryKeys.ofNode(site).readBucket()) {
            id = PlatformChoice.find(site, bucket.objects(), platform, "recovered");
        } catch (IOException e) {
            throw unreadable(site, e);
        }
        return new PlatformRecovery(
                site, PlatformKeys.remainingOrNew(site.data(), id), replay, KeyOrigin.NO_FILE, READ_LIMIT, say);
    }

    private static void requireCatalogInBucket(PlatformSite site) {
        if (site.hasOwnCatalog()) {
            throw new UserError(OWN_CATALOG);
        }
    }

    /** Returns a recovery that goes on if a key was rotated after the key file was saved. */
    public PlatformRecovery withOutdatedKeys() {
        return new PlatformRecovery(site, keys, replay, KeyOrigin.OUTDATED_FILE, readLimit, say);
    }

    /** Returns a recovery whose check reads the databases completely as long as they fit into so many bytes. */
    public PlatformRecovery withReadLimit(long bytes) {
        return new PlatformRecovery(site, keys, replay, origin, bytes, say);
    }

    /** Returns true if a recovery would bring back all that the platform had, except for its last seconds. */
    public boolean check() throws IOException {
        try (PlatformSite.Bucket bucket = openBucket(findBucketKeys());
                RecoveryWorkspace workspace = RecoveryWorkspace.open(site, bucket.objects())) {
            RecoveryReport report =
                    examine(bucket.objects(), workspace, CHECK_ROUNDS).report();
            say.accept(
                    report.hasProblem()
                            ? "The check failed: a recovery would lose data. Nothing was changed."
                            : "The check passed: the platform can be recovered. Nothing was changed.");
            return !report.hasProblem();
        }
    }

    /**
     * Recovers the platform. The recovery may be killed at any moment, and be repeated.
     *
     * @param force signs that the platform still runs are ignored
     * @param confirmed is asked before anything is changed
     * @return true if no database is lost
     */
    public boolean recover(boolean force, BooleanSupplier confirmed) throws IOException {
        site.node().ifPresent(PlatformRecovery::requireFirst);
        RecoveryKeys bucketKeys = findBucketKeys();
        try (PlatformSite.Bucket bucket = openBucket(bucketKeys);
                PlatformSite.Directory directory = site.lock()) {
            bucketKeys.requireFittingSettings();
            requireUnused(site.data());
            if (!force) {
                SignsOfLife.requireNoSeed(site);
            }
            try (RecoveryWorkspace workspace = RecoveryWorkspace.open(site, bucket.objects())) {
                Examined examined = examine(bucket.objects(), workspace, 1);
                RecoveryReport report = examined.report();
                // A copy shows no sign of its platform, and a pass ends when it sees the recovery.
                boolean ofCopy = CatalogSurvey.lastPass(
                                site.recoveries(bucket.objects(), keys.platform()), bucket.objects())
                        .isPresent();
                boolean watches = !force && !ofCopy;
                if (watches) {
                    SignsOfLife.requireQuiet(bucket.objects(), report, say);
                }
                say.accept(
                        ofCopy
                                ? "The copy becomes the platform's bucket. The former platform does not notice that:"
                                        + " stop its nodes yourself."
                                : "A recovery gives up all later commits, and the former nodes can never run again.");
                if (!confirmed.getAsBoolean()) {
                    throw new UserError("the recovery was not confirmed, so nothing was changed");
                }
                if (watches) {
                    // The operator may have taken minutes, in which even an idle platform may have written.
                    SignsOfLife.requireQuiet(bucket.objects(), report, line -> {});
                }
                store(examined, workspace, directory, bucketKeys, ofCopy);
                sayNextSteps(report);
                return report.count(Verdict.LOST) == 0;
            }
        }
    }

    private static void requireFirst(NodeAddresses node) {
        if (!node.isFirst()) {
            throw new UserError("only the first machine is recovered, and the others join it: this node needs the role"
                    + " control, and its own address first in spg99.cluster.seeds");
        }
    }

    private void requireUnused(Path data) throws IOException {
        if (keys.conflictWith(data)) {
            throw new UserError("%s has the keys of another platform: recover into an empty directory".formatted(data));
        }
        Optional<Path> wal = site.remainingWal();
        if (wal.isPresent()) {
            throw new UserError(("%s still has a Safekeeper's WAL. If two Safekeepers remain, start the platform on"
                            + " them and lose nothing. Otherwise move that directory away, and run this again")
                    .formatted(wal.get()));
        }
    }

    private RecoveryKeys findBucketKeys() {
        try {
            return origin == KeyOrigin.NO_FILE
                    ? RecoveryKeys.ofNode(site)
                    : RecoveryKeys.find(site, keys, origin == KeyOrigin.OUTDATED_FILE);
        } catch (IOException e) {
            throw unreadable(site, e);
        }
    }

    private static UserError unreadable(PlatformSite site, IOException cause) {
        return new UserError("cannot read %s: %s".formatted(site.bucketName(), cause.getMessage()));
    }

    /** Opens the bucket for reading, and makes sure that it has this platform. */
    private PlatformSite.Bucket openBucket(RecoveryKeys bucketKeys) throws IOException {
        PlatformSite.Bucket bucket = bucketKeys.readBucket();
        try {
            ObjectStore objects = bucket.objects();
            if (site.recoveries(objects, keys.platform()).exists()) {
                return bucket;
            }
            throw new UserError(site.bucketName()
                    + (objects.listDirectories("system/").isEmpty()
                            ? " is empty, or has no platform in it. "
                            : " has another platform, not the one of this key file. ")
                    + whereItWas());
        } catch (IOException e) {
            bucket.close();
            throw unreadable(site, e);
        } catch (RuntimeException e) {
            bucket.close();
            throw e;
        }
    }

    private String whereItWas() {
        if (keys.bucket().isEmpty()) {
            return "The key file names no bucket: put the platform's directory 'objects' into the data directory, or"
                    + " name its bucket in the file of --config";
        }
        return "When the keys were saved, the platform had these settings for the file of --config: "
                + keys.bucket().entrySet().stream()
                        .map(setting -> setting.getKey() + " = " + ConfigUtil.quoteString(setting.getValue()))
                        .collect(Collectors.joining(", "));
    }

    private record Examined(RecoveryReport report, DatabaseCheck check) {}

    /** A later round reads a newer catalog, and checks only the databases that had a problem or were not known. */
    private Examined examine(ObjectStore bucket, RecoveryWorkspace workspace, int rounds) throws IOException {
        say.accept("Reading the catalog and the databases in %s …".formatted(site.bucketName()));
        RecoveryRecords system = site.recoveries(bucket, keys.platform());
        Optional<CompletePass> copied = CatalogSurvey.lastPass(system, bucket);
        copied.ifPresent(pass -> say.accept("This is a copy. Its last complete pass began at %s UTC."
                .formatted(RecoveryReport.format(pass.beganAt()))));
        DatabaseCheck check = new DatabaseCheck(bucket, workspace, replay, copied.isPresent(), readLimit);
        Map<String, DatabaseAssessment> assessments = new HashMap<>();
        try (CatalogReader reader = new CatalogReader(site.settings())) {
            for (int round = 1; ; round++) {
                CatalogSurvey survey;
                try {
                    survey = CatalogSurvey.take(system, bucket, workspace, reader, Optional.of(keys), check);
                } catch (IOException e) {
                    if (round == rounds) {
                        throw new IOException("the catalog cannot be recovered: " + e.getMessage(), e);
                    }
                    LOG.warn("the catalog cannot be recovered, trying again", e);
                    continue;
                }
                assessments.values().removeIf(DatabaseAssessment::isProblem);
                Purges purges = Purges.find(bucket, system, survey.databases());
                survey.databases().stream()
                        .filter(purges::includes)
                        .forEach(entry ->
                                assessments.put(entry.owner().databaseId(), DatabaseAssessment.purged(entry.owner())));
                List<CatalogReader.Entry> open = survey.databases().stream()
                        .filter(entry -> !assessments.containsKey(entry.owner().databaseId()))
                        .toList();
                check.checkAll(open)
                        .forEach(
                                assessment -> assessments.put(assessment.owner().databaseId(), assessment));
                RecoveryReport report = new RecoveryReport(
                        survey,
                        survey.databases().stream()
                                .map(entry -> assessments.get(entry.owner().databaseId()))
                                .toList(),
                        outlooks(survey, workspace),
                        purges);
                if (!report.hasProblem() || round == rounds) {
                    report.print(bucket, say);
                    checkKeys(survey.keys(), survey.unreadable(), copied);
                    return new Examined(report, check);
                }
                say.accept("Something is missing. Checking again, because a running platform may be changing it …");
                LockSupport.parkNanos(ROUND_PAUSE.toNanos());
            }
        }
    }

    private static Map<String, RecoveryOutlook> outlooks(CatalogSurvey survey, RecoveryWorkspace workspace) {
        Set<String> builds = workspace.buildNames();
        Map<String, RecoveryOutlook> outlooks = new HashMap<>();
        for (CatalogReader.Entry entry : survey.databases()) {
            entry.stored()
                    .map(stored -> RecoveryOutlook.of(stored, builds))
                    .map(outlook -> entry.hasJobs() ? outlook.withJobs(entry.owner(), entry.isDeleted()) : outlook)
                    .ifPresent(outlook -> outlooks.put(entry.owner().databaseId(), outlook));
        }
        return outlooks;
    }

    /**
     * @param unreadable how many of the catalog's secrets the key file cannot decrypt
     * @param copied the last complete pass, if the bucket is a copy
     */
    void checkKeys(Fingerprints catalog, long unreadable, Optional<CompletePass> copied) throws IOException {
        if (origin == KeyOrigin.NO_FILE) {
            sayWhatNewKeysMean(unreadable);
            return;
        }
        List<String> differences = keys.differences(catalog);
        if (differences.isEmpty()) {
            checkSecrets(unreadable);
            return;
        }
        String cause = (copied.isPresent()
                        ? "the key file has other keys than the catalog in the copy, because a key was rotated. "
                        : "the key file is outdated, because a key was rotated. ")
                + String.join(" ", differences);
        if (origin == KeyOrigin.FILE) {
            String remedy = copied.map(pass -> (" Use the file that was current at %s UTC, when the copy's last pass"
                                    + " began. A later file fits only after another pass.")
                            .formatted(RecoveryReport.format(pass.beganAt())))
                    .orElse(" Use the file that was saved after the last rotation, or the one before it if that"
                            + " rotation was only seconds before the bucket's last commit.");
            throw new UserError(cause + remedy + " If that file is lost, add --outdated-keys");
        }
        say.accept("Warning: " + cause);
    }

    private void sayWhatNewKeysMean(long unreadable) {
        say.accept(
                "Without --keys, a recovery makes new keys in place of those that %s lacks. All passwords and API keys still work."
                        .formatted(site.data()));
        if (unreadable > 0) {
            say.accept("The platform cannot show or use the passwords that it has stored. So a tenant's connection"
                    + " strings, its SQL in the Console and 'spg99 psql' need a new password: run 'spg99 tenant rotate'"
                    + " for it, and 'spg99 db rotate' for each branch, when its applications can take one.");
        }
        Path pki = KeyPaths.pki(site.data());
        if (!PlatformPki.isWholeIn(pki)) {
            say.accept(
                    "The CA is new, so clients that verify the server need %s.".formatted(pki.resolve(PlatformPki.CA)));
        }
    }

    /**
     * The bucket can end in the middle of a rotation: the catalog names the new key, but some rows need the old one.
     */
    private void checkSecrets(long unreadable) {
        if (unreadable == 0) {
            return;
        }
        String cause = ("the catalog in the bucket has secrets that are encrypted with a master key that the key file"
                        + " lacks (%d of them).")
                .formatted(unreadable);
        String repair = "run 'spg99 tenant rotate' for each tenant and 'spg99 db rotate' for each branch";
        if (origin == KeyOrigin.FILE) {
            throw new UserError(cause + " If the master key was just rotated, keep the earlier key file, and check"
                    + " again in a minute. If this stays, " + repair
                    + ". If the platform is lost, add --outdated-keys");
        }
        say.accept("Warning: " + cause + " Passwords still work for logins. After a recovery, " + repair + ".");
    }

    /**
     * The keys come first, so that a start after an interruption cannot create another platform in this directory. The
     * number comes last, because a node refuses to start with one that the bucket does not have.
     */
    private void store(
            Examined examined,
            RecoveryWorkspace workspace,
            PlatformSite.Directory directory,
            RecoveryKeys bucketKeys,
            boolean ofCopy)
            throws IOException {
        CatalogSurvey survey = examined.report().survey();
        keys.restore(site.data());
        KeptRevocations.restore(site.data(), survey.revoked());
        directory.prepare();
        Purges purges = examined.report().purges();
        RepeatedPurges.write(site.data(), purges.databases());
        bucketKeys.restoreFile();
        bucketKeys.noteSaved(keys);
        if (!keys.differences(survey.keys()).isEmpty()) {
            Rotations.overruleCatalog(site.data());
        }
        try (PlatformSite.Bucket bucket = bucketKeys.writeBucket()) {
            RecoveryRecords system = site.recoveries(bucket.objects(), keys.platform());
            new CopyRecords(bucket.objects()).markRecovered(survey.number());
            examined.check().markDamageIn(bucket.objects());
            purges.markIn(bucket.objects());
            Sealed sealed = workspace.seal(
                    bucket.objects(), survey.successor(), survey.source(), survey.end(), CatalogSurvey.SYSTEM);
            system.putSuccessor(survey.number(), new Base(sealed.image(), sealed.base()));
            if (!system.base(survey.number()).timeline().timeline().equals(survey.successor())) {
                throw new UserError("another 'spg99 recover' has just recovered this platform: run only one");
            }
        }
        if (!ofCopy) {
            SignsOfLife.awaitFence(say);
        }
        directory.enterRecovery(survey.number());
    }

    private void sayNextSteps(RecoveryReport report) {
        long lost = report.count(Verdict.LOST);
        say.accept("");
        say.accept("The platform is recovered into %s (recovery %d)%s."
                .formatted(
                        site.data(),
                        report.survey().number(),
                        lost == 0 ? "" : ", except for the databases marked FAILED"));
        say.accept(origin == KeyOrigin.FILE ? "Passwords, API keys and the CA are as before. Next:" : "Next:");
        say.accept("  " + site.startCommand());
        if (site.node().isPresent()) {
            say.accept("Then add each other machine with an empty data directory: 'spg99 token create' here, and");
            say.accept("'spg99 join' and 'spg99 node' there. Databases answer once two Safekeepers run.");
            site.keyFile().ifPresent(file -> say.accept("Copy %s to each of them first.".formatted(file)));
        }
        if (origin == KeyOrigin.NO_FILE) {
            say.accept("Save the platform's keys with 'spg99 backup keys'.");
        }
        if (report.waiting() > 0) {
            say.accept("The databases marked WAITS (%d) refuse clients until you have done what their lines say."
                    .formatted(report.waiting()));
        }
    }
}
