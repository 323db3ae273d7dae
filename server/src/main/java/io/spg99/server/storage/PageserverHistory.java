package io.spg99.server.storage;

import io.spg99.base.time.ClusterClock;
import io.spg99.control.operation.NodeBuilds;
import io.spg99.pageserver.SnapshotForSeal;
import io.spg99.pageserver.cache.PageCache;
import io.spg99.pageserver.commit.CommitReader;
import io.spg99.pageserver.commit.WalExaminer;
import io.spg99.pageserver.redo.RedoWorker;
import io.spg99.pageserver.redo.WalUploader;
import io.spg99.pageserver.seal.HistoryWork;
import io.spg99.pageserver.seal.Sealer;
import io.spg99.pageserver.seal.WatchedWork;
import io.spg99.postgres.PostgresBuilds;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.server.scrub.PageserverInspections;
import io.spg99.server.system.TimelineDeletion;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.snapshot.retention.HistoryCollector;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.history.Commits;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.Retained;
import io.spg99.storage.history.SealRefusedException;
import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.WalContents;
import io.spg99.storage.integrity.IntegrityReport;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalSource;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/** The history work of this node's Pageserver. */
record PageserverHistory(
        WalUploader uploader,
        SnapshotForSeal snapshots,
        Sealer sealer,
        HistoryCollector collector,
        TimelineDeletion deletion,
        Pins pins,
        CommitReader reader,
        RedoWorker redo,
        PageserverInspections inspections,
        PostgresBuilds installed,
        Optional<PageCache> cache)
        implements HistoryWork {

    @Override
    public void archive(TimelineBase base, WalHistory history, Lsn end, List<WalSource> sources) throws IOException {
        uploader.archive(base, history, end, sources);
    }

    @Override
    public Optional<WalContents> archiveAndExamine(
            TimelineBase base, WalHistory history, Lsn from, Lsn end, List<WalSource> sources) throws IOException {
        Optional<WalContents> contents = uploader.archiveAndRead(base, history, from, end, sources)
                .flatMap(wal -> WalExaminer.examine(base, history, from, wal));
        // No snapshot may follow to do this, and the next wake must not wait for the bucket.
        int generation = history.upTo(end).last().generation();
        cache.ifPresent(pages -> pages.load(PageKeys.shutdownState(base.timeline(), generation, end)));
        return contents;
    }

    /** A seal ends when its timeline is deleted, which is how an operation that was cancelled stops its work. */
    @Override
    public Sealed seal(SealRequest request) throws IOException {
        Optional<Sealed> sealed = WatchedWork.run(() -> deletion.isDeleted(request.timeline(), pins), () -> {
            snapshots.await(request);
            return sealer.seal(reader.resolve(request, ClusterClock.now()));
        });
        if (sealed.isEmpty()) {
            // The first deletion may have listed the timeline's objects before the seal stored its own.
            deletion.delete(request.timeline());
            throw new SealRefusedException("the new timeline was deleted while it was being made");
        }
        return sealed.get();
    }

    @Override
    public Retained collect(TimelineBase base, Instant keepFrom) throws IOException {
        try {
            return collector.collect(base, keepFrom);
        } finally {
            redo.forgetStoredBytes(base.timeline());
        }
    }

    @Override
    public Commits commits(TimelineBase base, Instant since, Optional<Lsn> before, int limit) throws IOException {
        return reader.read(base, since, before, limit);
    }

    @Override
    public List<Lsn> cuts(TimelineBase base, Instant time) throws IOException {
        return reader.cuts(base, time, ClusterClock.now());
    }

    @Override
    public Optional<Lsn> earliest(TimelineBase base, Instant since) throws IOException {
        return Optional.of(reader.earliest(base, since));
    }

    @Override
    public Optional<Map<String, Set<String>>> builds() throws IOException {
        return Optional.of(BuildQuestion.read(installed).stream()
                .collect(Collectors.toMap(NodeBuilds.Build::name, NodeBuilds.Build::extensions)));
    }

    @Override
    public IntegrityReport inspect(Inspection inspection) throws IOException {
        boolean intact = false;
        try {
            IntegrityReport report = inspections.inspect(inspection);
            intact = report.damaged() == 0;
            return report;
        } finally {
            // With kept bases, snapshots would go on making patches for a damaged block, instead of storing it whole.
            if (!intact || inspection.mode() == Inspection.Mode.REPAIR) {
                inspection.timelines().forEach(timeline -> redo.discardKeptFiles(timeline.id()));
            }
        }
    }

    @Override
    public void sweep() throws IOException {
        try {
            deletion.sweep();
        } finally {
            if (cache.isPresent()) {
                cache.get().forgetVanished();
            }
        }
    }
}
