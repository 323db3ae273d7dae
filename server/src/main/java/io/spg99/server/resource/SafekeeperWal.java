package io.spg99.server.resource;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.compute.spec.GenerationSpec;
import io.spg99.compute.spec.Recovery;
import io.spg99.compute.spec.WalProvider;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.snapshot.retention.WalHold;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.safekeeper.WalArchive;
import io.spg99.storage.safekeeper.WalFetch;
import io.spg99.storage.safekeeper.WalSegmentFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/**
 * Fetches WAL from the Safekeepers, and from the archive if they have removed it. It provides both the WAL that a
 * generation starts from and the WAL that a running writer adds.
 */
record SafekeeperWal(TlsIdentity identity, ObjectStore objects) implements WalProvider {

    @Override
    public Optional<WalHold> slotHold(GenerationSpec spec) {
        return Optional.of(new WalHold(objects, spec.base()));
    }

    @Override
    public void fetch(GenerationSpec spec, Recovery recovery, Lsn start, Path pgWal) throws IOException {
        String name = "generation-" + spec.base().timeline() + "-" + spec.generation();
        WalFetch fetch = new WalFetch(spec.base().timeline(), identity, name);
        try (WalSegmentFiles files =
                WalSegmentFiles.forServer(pgWal, recovery.history(), spec.base().segmentSize())) {
            archive(spec).fetch(fetch, recovery.sources(), recovery.history(), start, recovery.end(), files);
        }
    }

    @Override
    public Following follow(GenerationSpec spec, Recovery recovery, Path pgWal) {
        return WalFollow.start(spec, recovery, pgWal, identity);
    }

    @Override
    public WalHistory lineageFrom(GenerationSpec spec, Recovery recovery, Lsn start) throws IOException {
        return archive(spec).lineage(recovery.history(), start, recovery.end());
    }

    private WalArchive archive(GenerationSpec spec) {
        return new WalArchive(objects, spec.base().timeline(), spec.base().segmentSize());
    }
}
