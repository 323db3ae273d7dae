package io.spg99.pageserver.seal;

import io.spg99.base.time.ClusterClock;
import io.spg99.pageserver.commit.CutFinder;
import io.spg99.postgres.PgWalDirectory;
import io.spg99.postgres.WalFiles;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The archived WAL that a seal replays.
 *
 * @param history      has the terms of that WAL, and gives the files their names
 * @param cut          the end of its last record
 * @param latestCommit the time of its latest commit after the snapshot
 * @param isFinal      a commit after the requested time follows, so more WAL would not move the cut
 */
record CutWal(WalHistory history, Lsn cut, Optional<Instant> latestCommit, boolean isFinal) {

    /** Ends the reading of the archive. */
    private static final class CutFound extends IOException {
        private static final long serialVersionUID = 1;
    }

    /** Writes the segments from the snapshot's redo point to the cut into a directory, and finds the cut. Blocks. */
    static CutWal fetch(WalArchive archive, SealRequest request, Manifest start, WalArchive.End wal, Path directory)
            throws IOException {
        TimelineBase source = request.source();
        WalHistory history = wal.history();
        int segmentSize = source.segmentSize();
        Optional<Instant> time = request.cut().time();
        CutFinder finder = new CutFinder(source.systemIdentifier(), segmentSize, history, start.end(), wal.end(), time);
        Lsn from = PgWalDirectory.needed(start.redo());
        try (WalSegmentFiles files = new WalSegmentFiles(directory, history, segmentSize)) {
            archive.read(source, history, from, wal.end(), (at, bytes) -> {
                Lsn next = at.plus(bytes.remaining());
                finder.accept(at, bytes);
                files.accept(at, bytes);
                if (finder.isFound() && !next.isBefore(start.end())) {
                    throw new CutFound();
                }
            });
        } catch (CutFound e) {
            // The rest of the archive is after the cut.
        }
        Lsn cut = finder.cut();
        if (cut.offset(segmentSize) == 0) {
            // Recovery would continue with this segment. Within a segment it stops at the zeros after the cut.
            long next = cut.segment(segmentSize);
            int generation = history.generationOfSegment(next, segmentSize);
            Files.deleteIfExists(directory.resolve(WalFiles.segmentName(generation, next, segmentSize)));
        }
        // The cut is needed first, because a long history has many chunks after it.
        WalHistory whole = archive.lineage(history, start.walStart(), cut);
        PgWalDirectory fetched =
                new PgWalDirectory(directory, source.systemIdentifier(), segmentSize, whole, start.walStart(), cut);
        fetched.renameSegments(history);
        fetched.writeHead(from);
        return new CutWal(
                whole, cut, finder.latestSinceSetback(), finder.laterCommit().isPresent());
    }

    /** Returns the time of the latest commit before the cut, if it is known. */
    Optional<Instant> lastCommitAt(CommitSummary ofSnapshot) {
        Optional<Instant> before =
                ofSnapshot.latestSeen().filter(time -> !ClusterClock.isAhead(time, latestCommit.orElse(time)));
        Optional<Instant> seen =
                Stream.concat(before.stream(), latestCommit.stream()).max(Comparator.naturalOrder());
        return new CommitSummary(seen, ofSnapshot.unseenUpTo(), ofSnapshot.pending()).latestCommit();
    }
}
