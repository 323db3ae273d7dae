package io.spg99.lifecycle.sql;

import io.spg99.lifecycle.metrics.Meter;
import java.util.Optional;

/** Who asks for what. */
public record SqlRequest(SqlLogin as, SqlWork work, SqlEgress egress) {

    /** A request whose bytes the Gateway counts. */
    public SqlRequest(SqlLogin as, SqlWork work) {
        this(as, work, new SqlEgress(Optional.empty(), Meter.NONE));
    }
}
