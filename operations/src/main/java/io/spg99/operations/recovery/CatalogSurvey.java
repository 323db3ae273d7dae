package io.spg99.operations.recovery;

import io.spg99.base.input.UserError;
import io.spg99.base.time.DeletionTime;
import io.spg99.catalog.secret.PlatformKeyRows;
import io.spg99.catalog.secret.PlatformKeyRows.Fingerprints;
import io.spg99.catalog.secret.PlatformKeyRows.RevokedCertificate;
import io.spg99.catalog.sql.ClockRow;
import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.backup.CopyRecords;
import io.spg99.snapshot.backup.CopyRecords.CompletePass;
import io.spg99.snapshot.retention.ArchiveEnd;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.TimelineBase;
import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The result of recovering the system database in an overlay, which changes nothing in the bucket.
 *
 * @param number of the recovery that would be stored
 * @param successor the system database's timeline in that recovery
 * @param source the system database's timeline that it is made from
 * @param catalog how far the system database is recovered
 * @param timelines all that the system database and the databases use or have used
 * @param keys those that the catalog names
 * @param unreadable how many of the catalog's secrets the key file cannot decrypt
 * @param revoked the certificates of removed nodes
 * @param noted the last time that the platform has seen, with its gaps
 */
record CatalogSurvey(
        int number,
        TimelineId successor,
        Base source,
        DatabaseAssessment catalog,
        List<CatalogReader.Entry> databases,
        Set<TimelineId> timelines,
        Fingerprints keys,
        long unreadable,
        List<RevokedCertificate> revoked,
        Optional<DeletionTime> noted) {

    private record Content(
            List<CatalogReader.Entry> databases,
            Fingerprints keys,
            long unreadable,
            List<RevokedCertificate> revoked,
            Optional<DeletionTime> noted) {}

    static final TimelineOwner SYSTEM = new TimelineOwner(
            RecoveryRecords.DATABASE_ID, RecoveryRecords.DATABASE_NAME, RecoveryRecords.DATABASE_NAME);

    /** Returns the last complete pass if the bucket is a copy, in which no platform has run. Blocks. */
    static Optional<CompletePass> lastPass(RecoveryRecords system, ObjectStore bucket) throws IOException {
        Base source = system.base(lastStarted(system, system.latestRecovery()));
        return new CopyRecords(bucket).lastPass(source.timeline().timeline());
    }

    /**
     * Blocks.
     *
     * @param keyFile without it, the catalog's secrets are not tested
     */
    static CatalogSurvey take(
            RecoveryRecords system,
            ObjectStore bucket,
            RecoveryWorkspace workspace,
            CatalogReader reader,
            Optional<PlatformKeys> keyFile,
            DatabaseCheck check)
            throws IOException {
        int latest = system.latestRecovery();
        int started = lastStarted(system, latest);
        Base source = system.base(started);
        TimelineBase timeline = source.timeline();
        List<String> snapshots = new SnapshotStore(bucket, timeline.timeline()).names();
        CopyRecords copy = new CopyRecords(bucket);
        // An unfinished pass may have copied later commits of the catalog, but not the timelines that they name.
        Optional<Lsn> complete = copy.lastPass(timeline.timeline()).map(CompletePass::catalogEnd);
        Lsn archived = ArchiveEnd.of(bucket, timeline).end();
        Lsn end = Lsn.min(archived, complete.orElse(archived));
        // A recovery that never started is continued if nothing has changed, so the command is safe to repeat.
        boolean repeated = system.successorId(latest, timeline.timeline(), end)
                        .equals(system.base(latest).timeline().timeline())
                && !copy.isCopiedRecovery(latest)
                && !hasGrown(bucket, system.base(latest).timeline());
        int number = repeated ? latest : latest + 1;
        TimelineId successor = system.successorId(number, timeline.timeline(), end);
        try (RecoveryWorkspace.Rehearsal rehearsal = workspace.rehearse()) {
            Sealed sealed = workspace.seal(rehearsal.objects(), successor, source, end, SYSTEM);
            Content content = PrivateServer.read(
                    workspace,
                    rehearsal.objects(),
                    sealed,
                    RecoveryRecords.DATABASE_NAME,
                    connection -> new Content(
                            reader.read(connection),
                            PlatformKeyRows.fingerprints(connection),
                            keyFile.isPresent() ? keyFile.get().unreadable(connection) : 0,
                            PlatformKeyRows.revoked(connection),
                            ClockRow.ofAnyRelease(connection)));
            List<CatalogReader.Entry> databases = content.databases();
            boolean behind = Stream.concat(snapshots.stream().map(SnapshotStore::endOf), complete.stream())
                    .anyMatch(archived::isBefore);
            DatabaseAssessment catalog = new DatabaseAssessment(
                    SYSTEM,
                    behind ? DatabaseAssessment.Verdict.INCOMPLETE : DatabaseAssessment.Verdict.RECOVERABLE,
                    Optional.of(new DatabaseAssessment.Reach(timeline, end, sealed.lastCommitAt())),
                    behind ? "the bucket lacks the WAL of its newest snapshot" : "");
            StoredTimeline stored = new StoredTimeline(source.image(), timeline, Lsn.ZERO, Lsn.ZERO);
            return new CatalogSurvey(
                    number,
                    successor,
                    source,
                    check.verify(catalog, List.of(stored)).with(system.damageOfRecord(started)),
                    databases,
                    timelines(system, latest, databases),
                    content.keys(),
                    content.unreadable(),
                    content.revoked(),
                    content.noted());
        } catch (SealRefusedException e) {
            throw new UserError("the bucket has no complete state of the platform's catalog (%s). %s"
                    .formatted(e.getMessage(), PlatformRecovery.EARLIER_RELEASES));
        }
    }

    /** An operator who wants the former platform's last state deletes the sign that a recovery has started. */
    private static boolean hasGrown(ObjectStore bucket, TimelineBase timeline) throws IOException {
        return ArchiveEnd.of(bucket, timeline).end().isAfter(timeline.end());
    }

    CatalogSurvey with(DatabaseAssessment ofCatalog) {
        return new CatalogSurvey(
                number, successor, source, ofCatalog, databases, timelines, keys, unreadable, revoked, noted);
    }

    /** Returns where the source's WAL is cut. */
    Lsn end() {
        return catalog.reach().orElseThrow().end();
    }

    /** Nothing was written to a timeline that no Safekeeper has had, and its source has not been released. */
    static int lastStarted(RecoveryRecords system, int latest) throws IOException {
        int number = latest;
        while (number > 0 && !system.isCreated(number)) {
            number--;
        }
        return number;
    }

    private static Set<TimelineId> timelines(RecoveryRecords system, int latest, List<CatalogReader.Entry> databases)
            throws IOException {
        Set<TimelineId> known = new HashSet<>();
        for (int number = 0; number <= latest; number++) {
            known.add(system.base(number).timeline().timeline());
        }
        databases.forEach(entry -> entry.stored().ifPresent(stored -> known.addAll(stored.timelines())));
        return known;
    }
}
