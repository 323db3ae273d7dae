package io.spg99.pageserver.seal;

import io.spg99.postgres.PgControl;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.build.ManifestFormat;
import io.spg99.snapshot.build.SnapshotBuilder;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Clock;

/** Turns a data directory that was shut down cleanly into the beginning of a seal's timeline. All methods block. */
record NewTimeline(SealRequest request, SnapshotStore store, Clock clock) {

    private static final SecureRandom RANDOM = new SecureRandom();

    /** A snapshot whose objects are stored, but which is not published, and the WAL that belongs to it. */
    record Start(TimelineBase base, PgControl control, Manifest manifest) {

        /** Writes the segment with the checkpoint record into a directory. */
        void writeWal(Path directory) throws IOException {
            try (WalSegmentFiles files = new WalSegmentFiles(directory, base.history(), base.segmentSize())) {
                files.accept(base.start(), ByteBuffer.wrap(base.firstWal()));
            }
            new PgWalDirectory(
                            directory,
                            base.systemIdentifier(),
                            base.segmentSize(),
                            base.history(),
                            base.start(),
                            base.end())
                    .prepare();
        }
    }

    /** Stores the files of a data directory, and returns their manifest. */
    @FunctionalInterface
    interface Storing {
        Manifest store(SnapshotStore store, SnapshotBuilder.Target target) throws IOException;
    }

    /**
     * Writes the new control file, and has the files stored. The new WAL begins after the private server's, whose LSNs
     * are in pages.
     *
     * @param image the files of the base image that has the key {@code key}
     */
    Start begin(Path pgdata, String key, Path image, Storing files) throws IOException {
        PgControl last = PgControl.read(pgdata);
        PgControl ofImage = PgControl.read(image);
        int segmentSize = last.segmentSize();
        Lsn start = Lsn.max(Lsn.max(last.shutdownEnd(), ofImage.shutdownEnd()), request.notBefore())
                .plus(segmentSize - 1L)
                .segmentStart(segmentSize);
        PgControl control = last.beginningAt(start, ofImage);
        TimelineBase base = newBase(control);
        control.writeAs(pgdata, base.systemIdentifier(), newNonce());
        Manifest manifest = files.store(store, target(control, base));
        return new Start(
                base,
                control,
                manifest.withSystemIdentifier(base.systemIdentifier()).withImage(key));
    }

    TimelineBase newBase(PgControl control) {
        long systemIdentifier = RANDOM.nextLong(1, Long.MAX_VALUE);
        Lsn start = control.checkpoint().segmentStart(control.segmentSize());
        return new TimelineBase(
                request.timeline(), systemIdentifier, control.segmentSize(), start, control.firstWal(systemIdentifier));
    }

    static byte[] newNonce() {
        byte[] nonce = new byte[PgControl.NONCE_LENGTH];
        RANDOM.nextBytes(nonce);
        return nonce;
    }

    /** A seal does not compact, because the first row waits for it, and it would store what the source has already. */
    SnapshotBuilder.Target target(PgControl control, TimelineBase base) {
        return new SnapshotBuilder.Target(
                TimelineBase.CREATION,
                control.redo(),
                base.end(),
                clock,
                RANDOM.nextLong(),
                ManifestFormat.UNCHANGED,
                false);
    }
}
