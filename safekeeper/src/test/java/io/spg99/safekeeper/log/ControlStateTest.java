package io.spg99.safekeeper.log;

import static io.spg99.safekeeper.log.FakeTimelines.baseOf;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.WalHistory;
import io.spg99.postgres.wal.record.FakeWal;
import io.spg99.storage.safekeeper.LineageChunking;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** The control file of a timeline, as docs/internals/formats.md lists it. */
class ControlStateTest {

    /** Version 3, as format 1 has it. */
    private static final String VERSION_3 =
            "535047570000000300000020303030303030303030303030303030303030303030303030303030303030303171234567"
                    + "89abcdef000100000000000000030000000000a016d102000100000000000300000000000000000000000000efcdab89"
                    + "67452371000001000020000072000000bc020000000000000000000010000000e9dda26e000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000070000000200000001"
                    + "00000000000300000000000500000000000300a000000000000310a00000000000031040ffffffffffffffff00000004"
                    + "0000000600000000000300000106d75b77";

    /** Version 4: the same, and whom the promise was given to. */
    private static final String VERSION_4 =
            "535047570000000400000020303030303030303030303030303030303030303030303030303030303030303171234567"
                    + "89abcdef000100000000000000030000000000a016d102000100000000000300000000000000000000000000efcdab89"
                    + "67452371000001000020000072000000bc020000000000000000000010000000e9dda26e000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000070000000200000001"
                    + "00000000000300000000000500000000000300a000000000000310a00000000000031040ffffffffffffffff00000004"
                    + "00000006000000000003000001ffffffffffffff9dbe8bc4d4";

    /** Version 5: the same, without the first term. */
    private static final String VERSION_5 =
            "535047570000000500000020303030303030303030303030303030303030303030303030303030303030303171234567"
                    + "89abcdef000100000000000000030000000000a016d102000100000000000300000000000000000000000000efcdab89"
                    + "67452371000001000020000072000000bc020000000000000000000010000000e9dda26e000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000000"
                    + "000000000000000000000000000000000000000000000000000000000000000000000000000000070000000100000005"
                    + "00000000000300a000000000000310a00000000000031040ffffffffffffffff00000004000000060000000000030000"
                    + "01ffffffffffffff9dcbe82156";

    private static ControlState state(long ownerToken) {
        FakeWal wal = FakeWal.begin();
        Lsn end = baseOf(wal).end();
        return new ControlState(
                baseOf(wal),
                7,
                ownerToken,
                new WalHistory(List.of(wal.history().last(), new WalHistory.Term(5, end))),
                end.plus(4096),
                end.plus(4000),
                ControlState.OPEN,
                4,
                6,
                baseOf(wal).start(),
                true);
    }

    @Test
    void givenAControlFileOfVersion3_whenDecoded_thenItIsWhatWasWritten() throws Exception {
        ControlState read = ControlState.decode(HexFormat.of().parseHex(VERSION_3));

        assertArrayEquals(state(0).encode(), read.encode());
        assertEquals(7, read.promised());
    }

    @Test
    void givenAControlFileOfVersion4_whenDecoded_thenItIsWhatWasWritten() throws Exception {
        byte[] golden = HexFormat.of().parseHex(VERSION_4);

        assertEquals(VERSION_4, HexFormat.of().formatHex(state(-99).encode()));
        assertArrayEquals(golden, ControlState.decode(golden).encode());
        assertEquals(-99, ControlState.decode(golden).ownerToken());
    }

    @Test
    void givenAnyWrongBit_whenDecoded_thenItIsRefused() {
        byte[] golden = HexFormat.of().parseHex(VERSION_4);
        for (int bit = 0; bit < golden.length * 8; bit++) {
            byte[] damaged = golden.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThrows(LogFailedException.class, () -> ControlState.decode(damaged), "bit=" + bit);
        }
    }

    @Test
    void givenACutLineage_thenTheControlFileHasVersion5() throws Exception {
        ControlState cut = state(-99).withHistory(state(-99).history().fromGeneration(5));

        assertEquals(VERSION_5, HexFormat.of().formatHex(cut.encode()));
        assertEquals(
                cut.history(),
                ControlState.decode(HexFormat.of().parseHex(VERSION_5)).history());
    }

    @Test
    void givenTheControlFileOfManyWakes_whenTheClusterAgrees_thenItKeepsOnlyTheChunkOfTheHorizon() throws Exception {
        Lsn start = state(0).base().start();
        WalHistory lineage = new WalHistory(IntStream.rangeClosed(1, 50_100)
                .mapToObj(generation -> new WalHistory.Term(generation, start.plus(8L * generation)))
                .toList());
        Lsn end = lineage.last().begin().plus(8);
        CrashingDisk disk = new CrashingDisk(new Random(1));
        disk.writeControl(state(0).withHistory(lineage)
                .withHorizon(end.plus(-80))
                .withCheckpoint(end, Lsn.ZERO)
                .withLimit(end)
                .encode());
        TimelineLog log = Objects.requireNonNull(TimelineLog.open(disk));

        log.cutLineage(new LineageCuts(LineageChunking.DEFAULT, urgent -> false));
        assertEquals(lineage, log.lineage());
        log.cutLineage(new LineageCuts(LineageChunking.DEFAULT, urgent -> urgent));

        assertEquals(
                lineage.fromGeneration(50_000),
                Objects.requireNonNull(TimelineLog.open(disk)).lineage());
    }
}
