package io.spg99.snapshot.origin;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.github.luben.zstd.Zstd;
import io.spg99.postgres.wal.Lsn;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.Manifest;
import io.spg99.snapshot.ManifestCodecTest;
import io.spg99.snapshot.MemoryStore;
import io.spg99.snapshot.codec.CorruptSnapshotException;
import io.spg99.snapshot.codec.SnapshotBytes;
import io.spg99.storage.agent.BuildEffect;
import io.spg99.storage.history.Sealed;
import io.spg99.storage.history.TimelineOwner;
import io.spg99.storage.safekeeper.TimelineBase;
import io.spg99.testrules.Seed;
import java.time.Instant;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class OriginTest {

    /** Written by version 1. */
    private static final String GOLDEN =
            "5350474f01000000a0118dbc28b52ffd603200cd0800b4102030313233343536373839616263646566c8c92f6b000000"
                    + "00000269640464656d6f0b766f7273636861752dc3a4030102030001000300000000018c8094ef3ad8360206c3bc6275"
                    + "6e6700ce015350474d02000000090100000cbdb7d828b52ffd600900a50500c409206300863ba101000000808080020a"
                    + "706731372d696d616765032800000400000000a00068e5cf8b0100000120021d30412d30464664f0a204010042450988"
                    + "270100000300046261736504022f35000670675f77616c03000a50475f56455253494f4e030001010100000b2f352f31"
                    + "32353980800a000402010008025c0903000100000804363338340000000800472a28001147711c9c81db8633d1c84a46"
                    + "1ad0060300dac7a0b8a6b272900906";

    /** Written by format 11. */
    private static final String GOLDEN_UPGRADE =
            "5350474f01000000f452d08728b52ffd6042004d0900b4112030313233343536373839616263646566c8c92f6b000000"
                    + "00000269640464656d6f0b766f7273636861752dc3a4030102030001000300000000018c8094ef3ad8360206c3bc6275"
                    + "6e6700ce015350474d02000000090100000cbdb7d828b52ffd600900a50500c409206300863ba101000000808080020a"
                    + "706731372d696d616765032800000400000000a00068e5cf8b0100000120021d30412d30464664f0a204010042450988"
                    + "270100000300046261736504022f35000670675f77616c03000a50475f56455253494f4e030001010100000b2f352f31"
                    + "32353980800a000402010008025c0903000100000804363338340000000800472a28001147711c9c81db8633d1c84a46"
                    + "1ad006010e7075626c69632e77c3b6727465720300dac7a0b8a6b272900906";

    /** Written by format 12. */
    private static final String GOLDEN_EFFECTS =
            "5350474f0100000091e13b6028b52ffd606100450a00a4132030313233343536373839616263646566c8c92f6b000000"
                    + "00000269640464656d6f0b766f7273636861752dc3a4030102030001000300000000018c8094ef3ad8360206c3bc6275"
                    + "6e6700ce015350474d02000000090100000cbdb7d828b52ffd600900a50500c409206300863ba101000000808080020a"
                    + "706731372d696d616765032800000400000000a00068e5cf8b0100000120021d30412d30464664f0a204010042450988"
                    + "270100000300046261736504022f35000670675f77616c03000a50475f56455253494f4e030001010100000b2f352f31"
                    + "32353980800a000402010008025c0903000100000804363338340000000800472a28001147711c9c81db8633d1c84a46"
                    + "1ad00602107075626c69632e2261096209630964221c09657874656e73696f6e0977c3b6727465720949742073746179"
                    + "732e0300dac7a0b8a6b272900906";

    private static final int HEADER = 12;

    private static Origin sample() {
        Manifest first = ManifestCodecTest.sample().sharedWith(new TimelineId("c".repeat(32)));
        TimelineBase base = new TimelineBase(
                first.timeline(),
                first.systemIdentifier(),
                first.segmentSize(),
                first.end().plus(-3),
                new byte[] {1, 2, 3});
        Sealed sealed = new Sealed(
                first.image(),
                base,
                Lsn.parse("0/3000100"),
                Optional.of(Instant.parse("2026-12-26T14:05:00.123456Z")),
                List.of("übung", ""),
                7000);
        return new Origin(
                sealed,
                ManifestCodecTest.TIMELINE,
                new TimelineOwner("id", "demo", "vorschau-ä"),
                Instant.parse("2026-12-26T14:06:00Z"),
                first);
    }

    /** A base has an array, so equal bases are not equal records. */
    private static void assertIsSample(Origin actual) {
        Origin expected = sample();
        assertArrayEquals(
                expected.sealed().base().firstWal(), actual.sealed().base().firstWal());
        assertEquals(
                expected.toString().replaceAll("\\[B@\\w+", ""),
                actual.toString().replaceAll("\\[B@\\w+", ""));
    }

    @Test
    void givenAnOrigin_whenStoredAndRead_thenItIsTheSameAndASecondOneLoses() throws Exception {
        MemoryStore objects = new MemoryStore();
        Origin first = sample();
        assertEquals(Optional.empty(), Origin.read(objects, first.first().timeline()));
        first.putOrRead(objects);

        assertIsSample(new Origin(first.sealed(), first.source(), first.owner(), Instant.EPOCH, first.first())
                .putOrRead(objects));
    }

    @Test
    void givenBytesOfTheFirstVersion_whenDecoded_thenTheyMeanWhatTheyMeant() throws Exception {
        assertIsSample(Origin.decode("origin", HexFormat.of().parseHex(GOLDEN)));
    }

    @Test
    void givenTheBytesOfAnUpgrade_whenDecoded_thenTheyListItsIndexes() throws Exception {
        Origin origin = Origin.decode("origin", HexFormat.of().parseHex(GOLDEN_UPGRADE));

        assertEquals(List.of("public.wörter"), origin.sealed().affectedIndexes());
        assertEquals(sample().first(), origin.first());
    }

    @Test
    void givenTheBytesOfASealWithEffects_whenDecoded_thenTheyAreNoIndexes() throws Exception {
        Sealed sealed =
                Origin.decode("origin", HexFormat.of().parseHex(GOLDEN_EFFECTS)).sealed();

        assertEquals(List.of("public.\"a\tb\tc\td\""), sealed.affectedIndexes());
        assertEquals(List.of(new BuildEffect("extension", "wörter", "It stays.")), sealed.effects());
    }

    @Test
    void givenEffectsOnPostgres17_whenEncoded_thenTheyAreKept() throws Exception {
        Origin plain = sample();
        Sealed sealed = plain.sealed().withEffects(List.of(new BuildEffect("rebuilt_index", "a", "It is rebuilt.")));

        byte[] bytes = new Origin(sealed, plain.source(), plain.owner(), plain.madeAt(), plain.first()).encode();

        assertEquals(sealed.effects(), Origin.decode("origin", bytes).sealed().effects());
    }

    @Test
    void givenAWrongBitOrAMissingEnd_whenDecoded_thenItIsReported() {
        byte[] bytes = sample().encode();
        Random random = Seed.random();
        for (int i = 0; i < bytes.length; i++) {
            byte[] damaged = bytes.clone();
            damaged[i] ^= (byte) (1 << random.nextInt(8));
            byte[] shortened = Arrays.copyOf(bytes, i);
            assertThrows(CorruptSnapshotException.class, () -> Origin.decode("origin", damaged));
            assertThrows(CorruptSnapshotException.class, () -> Origin.decode("origin", shortened));
        }
    }

    @Test
    void givenAMalformedBodyWithARightChecksum_whenDecoded_thenItIsAnOriginOrReported() {
        byte[] bytes = sample().encode();
        byte[] frame = Arrays.copyOfRange(bytes, HEADER, bytes.length);
        byte[] body = Zstd.decompress(frame, (int) Zstd.getFrameContentSize(frame));
        Random random = Seed.random();
        for (int round = 0; round < 1000; round++) {
            byte[] changed = body.clone();
            changed[random.nextInt(changed.length)] = (byte) random.nextInt();
            byte[] compressed = Zstd.compress(changed);
            byte[] stored = SnapshotBytes.buffer(HEADER + compressed.length)
                    .put(bytes, 0, HEADER - Integer.BYTES)
                    .putInt(SnapshotBytes.crc(compressed, 0, compressed.length))
                    .put(compressed)
                    .array();
            try {
                assertEquals(sample().first(), Origin.decode("origin", stored).first());
            } catch (CorruptSnapshotException expected) {
                // Any other exception fails the test.
            }
        }
    }
}
