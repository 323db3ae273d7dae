package io.spg99.server.scrub;

import io.spg99.pageserver.integrity.DatabaseInspector;
import io.spg99.server.system.SystemRecordCheck;
import io.spg99.storage.history.Inspection;
import io.spg99.storage.history.Inspection.Mode;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.IntegrityReport;
import java.io.IOException;
import java.util.List;

/** Answers the requests to verify or repair a database on a Pageserver. */
public record PageserverInspections(DatabaseInspector inspector, SystemRecordCheck system) {

    /** Blocks. */
    public IntegrityReport inspect(Inspection request) throws IOException {
        if (!request.timelines().isEmpty()) {
            return inspector.inspect(request.mode(), request.owner(), request.timelines());
        }
        List<Damage> repaired = request.mode() == Mode.REPAIR ? system.repair() : List.of();
        return inspector
                .inspect(request.mode(), request.owner(), List.of(system.timeline()))
                .and(system.verify(), repaired);
    }
}
