package io.spg99.server.journal;

import com.typesafe.config.Config;
import org.apache.pekko.persistence.SelectedSnapshot;
import org.apache.pekko.persistence.SnapshotMetadata;
import org.apache.pekko.persistence.SnapshotSelectionCriteria;
import org.apache.pekko.persistence.jdbc.snapshot.JdbcSnapshotStore;
import scala.Option;
import scala.concurrent.Future;
import scala.jdk.javaapi.FutureConverters;
import scala.runtime.BoxedUnit;

/** A snapshot store plugin that retries while its PostgreSQL is unavailable, as {@link PatientJournal} does. */
public final class PatientSnapshots extends JdbcSnapshotStore {

    /** Called by Pekko, with the plugin's own settings. */
    public PatientSnapshots(Config config) {
        super(config);
    }

    @Override
    public Future<Option<SelectedSnapshot>> loadAsync(String persistenceId, SnapshotSelectionCriteria criteria) {
        return FutureConverters.asScala(
                JournalRetry.untilDone(() -> FutureConverters.asJava(super.loadAsync(persistenceId, criteria))));
    }

    @Override
    public Future<BoxedUnit> saveAsync(SnapshotMetadata metadata, Object snapshot) {
        return FutureConverters.asScala(
                JournalRetry.untilDone(() -> FutureConverters.asJava(super.saveAsync(metadata, snapshot))));
    }
}
