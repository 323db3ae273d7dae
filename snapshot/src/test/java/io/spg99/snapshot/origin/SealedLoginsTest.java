package io.spg99.snapshot.origin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.MemoryStore;
import io.spg99.storage.agent.RoleLogin;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class SealedLoginsTest {

    /** Written by the first version. Never change it. */
    private static final String GOLDEN = "535047520100000069927b9928b52ffd202c610100030762c3bc63686572036f6e6500"
            + "07657870697265640374776f0105677565737405746872656581a4a7da06";

    private static final TimelineId TIMELINE = new TimelineId("c".repeat(32));

    private static final List<RoleLogin> LOGINS = List.of(
            new RoleLogin("bücher", "one", Optional.empty()),
            new RoleLogin("expired", "two", Optional.of(0L)),
            new RoleLogin("guest", "three", Optional.of(1_800_000_000L)));

    private final MemoryStore objects = new MemoryStore();

    private Optional<List<RoleLogin>> read(byte[] bytes) throws IOException {
        objects.delete(SealedLogins.key(TIMELINE));
        objects.putIfAbsent(SealedLogins.key(TIMELINE), bytes);
        return SealedLogins.read(objects, TIMELINE);
    }

    @Test
    void givenLogins_whenStored_thenTheyAreRead() throws IOException {
        assertEquals(Optional.empty(), SealedLogins.read(objects, TIMELINE));

        SealedLogins.put(objects, TIMELINE, LOGINS);

        assertEquals(Optional.of(LOGINS), SealedLogins.read(objects, TIMELINE));
    }

    @Test
    void givenBytesOfTheFirstVersion_whenRead_thenTheyMeanWhatTheyMeant() throws IOException {
        assertEquals(Optional.of(LOGINS), read(HexFormat.of().parseHex(GOLDEN)));
    }

    @Test
    void givenAWrongBit_whenRead_thenNoLoginIsBelieved() throws IOException {
        for (int i = 0; i < GOLDEN.length() / 2; i++) {
            byte[] damaged = HexFormat.of().parseHex(GOLDEN);
            damaged[i] ^= 1;
            assertEquals(Optional.empty(), read(damaged));
        }
    }
}
