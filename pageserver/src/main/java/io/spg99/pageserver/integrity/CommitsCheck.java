package io.spg99.pageserver.integrity;

import io.spg99.base.thread.Parallel;
import io.spg99.pageserver.commit.CommitCollector;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.SnapshotStore;
import io.spg99.snapshot.commit.CommitSummaries;
import io.spg99.snapshot.commit.CommitSummary;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.retention.ManifestHeads;
import io.spg99.snapshot.retention.Pins;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.safekeeper.DamagedWalException;
import io.spg99.storage.safekeeper.MissingWalException;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.storage.safekeeper.WalArchive;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.TreeSet;

/** Checks the commit summaries and the lists of notable commits of one timeline. */
final class CommitsCheck {

    private final VerificationPass pass;
    private final StoredTimeline timeline;
    private final List<ManifestHeads.Head> manifests;
    private final CommitSummaries commits;

    CommitsCheck(VerificationPass pass, StoredTimeline timeline, List<ManifestHeads.Head> manifests) {
        this.pass = pass;
        this.timeline = timeline;
        this.manifests = manifests;
        this.commits = new CommitSummaries(pass.bucket(), timeline.id());
    }

    void run() throws IOException {
        SnapshotStore store = new SnapshotStore(pass.bucket(), timeline.id());
        NavigableSet<String> summaries = new TreeSet<>(store.namesBelow(commits.summaryPrefix()));
        Parallel.map(manifests, VerificationPass.PARALLEL, head -> {
            String key = commits.summaryPrefix() + head.name();
            if (summaries.contains(head.name()) || hadSummary(head, summaries)) {
                pass.check(key, ObjectFormats.SUMMARY).ifPresent(problem -> report(key, problem.text()));
            }
            return key;
        });
        // If all summaries are lost, the timeline looks like one of a program that wrote none.
        for (ManifestHeads.Head head : summaries.isEmpty() ? manifests : List.<ManifestHeads.Head>of()) {
            pass.improve(tools -> rebuild(tools, commits.summaryPrefix() + head.name()));
        }
        Parallel.map(store.namesBelow(commits.notablePrefix()), VerificationPass.PARALLEL, name -> {
            String key = commits.notablePrefix() + name;
            pass.checkIfPresent(key, ObjectFormats.NOTABLE).ifPresent(problem -> report(key, problem));
            return key;
        });
    }

    /** Programs before format 3 wrote no summaries. The summary that follows such a manifest says so. */
    private boolean hadSummary(ManifestHeads.Head head, NavigableSet<String> summaries) throws IOException {
        String later = summaries.higher(head.name());
        if (later != null
                && commits.read(later)
                        .filter(summary -> summary.unseenUpTo().equals(Instant.EPOCH))
                        .isPresent()) {
            return true;
        }
        return (later == null && !summaries.isEmpty())
                || head.end().equals(timeline.base().end());
    }

    private void report(String key, String problem) {
        pass.report(Damage.of(key, Kind.COMMITS, problem, Effect.NONE), tools -> rebuild(tools, key));
    }

    private String rebuild(RepairTools tools, String key) throws IOException {
        String name = VerificationPass.nameOf(key);
        Optional<CommitCollector.Collected> found = collect(SnapshotStore.endOf(name));
        tools.objects().delete(key);
        if (found.isPresent()) {
            commits.put(name, found.get().summary(), found.get().notable());
            return "rebuilt from the WAL";
        }
        // Without its summary, a manifest tells only the time at which it was made.
        Optional<CommitSummary> estimate = commits.of(name);
        if (estimate.isPresent()) {
            commits.put(name, estimate.get(), List.of());
        }
        return "its WAL is gone, so the history no longer lists these commits or their times";
    }

    /** Reads the commits since the manifest before. The result is empty if their WAL is gone. */
    private Optional<CommitCollector.Collected> collect(Lsn end) throws IOException {
        TimelineBase base = timeline.base();
        Optional<ManifestHeads.Head> before = manifests.reversed().stream()
                .filter(head -> head.end().isBefore(end))
                .findFirst();
        if (before.isEmpty() && !new Pins(pass.bucket()).beginsOnImage(timeline.id())) {
            return Optional.empty();
        }
        Lsn from = before.map(ManifestHeads.Head::end).orElse(base.end());
        CommitSummary summary =
                before.isPresent() ? commits.of(before.get().name()).orElse(CommitSummary.NONE) : CommitSummary.NONE;
        WalArchive archive = new WalArchive(pass.bucket(), timeline.id(), base.segmentSize());
        WalHistory lineage = archive.end(base, end).history();
        CommitCollector collector = new CommitCollector(base, lineage, from, summary);
        try {
            archive.read(base, lineage, from, end, collector.walker()::accept);
        } catch (MissingWalException | DamagedWalException e) {
            return Optional.empty();
        }
        return Optional.of(collector.soFar());
    }
}
