package io.spg99.benchmarks.measure;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.harness.DevProcess;
import io.spg99.postgres.wal.Lsn;

/** What the API said about a platform's demo database at one moment. */
public record DemoStatus(JsonNode json) {

    public static DemoStatus of(DevProcess dev) {
        return new DemoStatus(dev.api().database(dev.get("tenant"), dev.get("database")));
    }

    public String id() {
        return json.path("id").asText();
    }

    public int generation() {
        return json.path("generation").asInt();
    }

    /** Whether the Safekeepers hold all the WAL that they may, so that commits wait for a snapshot. */
    public boolean commitsWait() {
        return json.path("last_error").asText().contains("commits wait");
    }

    /** Bytes of WAL beyond the newest snapshot, or zero while the API gives null for one of the two. */
    public long snapshotLag() {
        String snapshot = json.path("snapshot_lsn").asText("");
        String wal = json.path("wal_lsn").asText("");
        return snapshot.isEmpty() || wal.isEmpty() ? 0 : Lsn.parse(wal).minus(Lsn.parse(snapshot));
    }
}
