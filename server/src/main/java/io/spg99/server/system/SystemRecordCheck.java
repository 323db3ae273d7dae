package io.spg99.server.system;

import io.spg99.lifecycle.model.Base;
import io.spg99.postgres.wal.Lsn;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import io.spg99.storage.integrity.StoredTimeline;
import io.spg99.storage.object.ObjectStore;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Verifies and repairs the record that names the system database's timeline, and its copy. Methods block. */
public record SystemRecordCheck(ObjectStore bucket, SystemTimeline system, int recovery) {

    /** Returns the system database's timeline. The journal cannot say how far that must reach. */
    public StoredTimeline timeline() throws IOException {
        Base base = system.base(recovery);
        return new StoredTimeline(base.image(), base.timeline(), Lsn.ZERO, Lsn.ZERO);
    }

    /** A missing copy is no damage, because the next start of the system database writes it. */
    public List<Damage> verify() throws IOException {
        String original = system.recordKey(recovery);
        List<Damage> damage = new ArrayList<>();
        for (String key : List.of(original, original + SystemTimeline.COPY)) {
            ObjectFormats.problem(bucket, key, SystemTimeline::requireChecksum)
                    .filter(problem -> key.equals(original) || problem != ObjectFormats.Problem.ABSENT)
                    .ifPresent(problem -> damage.add(Damage.of(key, Kind.SYSTEM_RECORD, problem.text(), Effect.NONE)));
        }
        return damage;
    }

    /** Returns what it has repaired. A crash in between leaves the intact one of the two. */
    public List<Damage> repair() throws IOException {
        String original = system.recordKey(recovery);
        List<Damage> repaired = new ArrayList<>();
        for (Damage damage : verify()) {
            String twin = damage.object().equals(original) ? original + SystemTimeline.COPY : original;
            byte[] intact = system.readIntact(twin);
            bucket.delete(damage.object());
            bucket.putIfAbsent(damage.object(), intact);
            repaired.add(damage.withRemedy("restored from " + twin));
        }
        return repaired;
    }
}
