package io.spg99.lifecycle.operation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.lifecycle.model.Moment;
import io.spg99.lifecycle.model.Operation;
import io.spg99.lifecycle.model.Source;
import io.spg99.lifecycle.model.StoredBase;
import io.spg99.storage.wal.Lsn;
import java.time.Instant;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SourcesTest {

    private static Operation.From shown(Optional<Instant> at) {
        StoredBase base = new StoredBase("timeline", "image", 1, 16 << 20, Lsn.parse("0/1000000"), new byte[0]);
        return Sources.shown(new Source("1", "app", base, Lsn.parse("0/2A00000"), Optional.empty(), at), Moment.NOW);
    }

    /** A branch that is made during a migration of its parent has such a source. */
    @Test
    void aSourceWithoutATimeShowsItsLsn_alsoIfTheRequestNamesNoMoment() {
        assertEquals(new Operation.From("app", Optional.empty(), Optional.of("0/2A00000")), shown(Optional.empty()));

        Optional<Instant> time = Optional.of(Instant.EPOCH);
        assertEquals(new Operation.From("app", time, Optional.empty()), shown(time));
    }
}
