package io.spg99.lifecycle.model;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.spg99.postgres.wal.Lsn;
import java.time.Instant;
import java.util.Optional;

/** A point in a database's history, as a user names it: a time, an LSN, a restore point, or else now. */
@JsonInclude(JsonInclude.Include.NON_ABSENT)
public record Moment(Optional<Instant> time, Optional<Lsn> lsn, Optional<String> point) {

    public static final Moment NOW = new Moment(Optional.empty(), Optional.empty());

    public Moment(Optional<Instant> time, Optional<Lsn> lsn) {
        this(time, lsn, Optional.empty());
    }

    public static Moment named(String point) {
        return new Moment(Optional.empty(), Optional.empty(), Optional.of(point));
    }

    public static Moment at(Instant time) {
        return new Moment(Optional.of(time), Optional.empty());
    }

    public static Moment at(Lsn lsn) {
        return new Moment(Optional.empty(), Optional.of(lsn));
    }
}
