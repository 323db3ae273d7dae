package io.spg99.nodes.pageserver;

import io.spg99.storage.history.SealRequest;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.object.ObjectStore;
import io.spg99.storage.postgres.OsUser;
import io.spg99.storage.postgres.PostgresBinaries;
import io.spg99.storage.readthrough.ReadThroughLibrary;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.util.Optional;

/** Makes new timelines from the history of others. Blocks. Several seals may run at once, for different timelines. */
public final class Sealer {

    /** @param directory as for {@link RedoWorker#open}, and not the same one */
    public static Sealer open(
            PostgresBinaries binaries,
            OsUser user,
            BaseFiles images,
            ObjectStore objects,
            Optional<ReadThroughLibrary> library,
            Path directory,
            PageserverSettings settings,
            Clock clock)
            throws IOException {
        return new Sealer();
    }

    /** @throws SealRefusedException if no repetition can succeed */
    public Sealed seal(SealRequest request) throws IOException {
        throw new UnsupportedOperationException();
    }
}
