package io.spg99.snapshot;

import io.spg99.snapshot.codec.BodyReader;
import io.spg99.snapshot.codec.BodyWriter;
import java.util.Arrays;
import java.util.BitSet;

/**
 * The numbers of the layers that a run table refers to. They are kept as they are stored, as pairs of numbers skipped
 * and numbers included: a file of a large database has blocks in hundreds of consecutive layers. Immutable.
 */
public final class LayerSet {

    private final byte[] encoded;
    private final int size;
    private final int end;

    /** @throws IllegalArgumentException or {@link ArithmeticException} if the bytes are no set */
    LayerSet(byte[] encoded) {
        this.encoded = encoded;
        BodyReader in = new BodyReader(encoded);
        int members = 0;
        int next = 0;
        while (in.remaining() > 0) {
            next = Math.addExact(next, in.upTo(Integer.MAX_VALUE));
            int included = in.upTo(Integer.MAX_VALUE);
            next = Math.addExact(next, included);
            members += included;
        }
        size = members;
        end = next;
    }

    public static LayerSet of(BitSet numbers) {
        BodyWriter out = new BodyWriter();
        int end = 0;
        for (int first = numbers.nextSetBit(0); first >= 0; first = numbers.nextSetBit(end)) {
            out.number(first - (long) end);
            end = numbers.nextClearBit(first);
            out.number(end - (long) first);
        }
        return new LayerSet(out.toByteArray());
    }

    int size() {
        return size;
    }

    /** All members are below this number. */
    int end() {
        return end;
    }

    /** The members in ascending order. */
    public int[] toArray() {
        int[] members = new int[size];
        BodyReader in = new BodyReader(encoded);
        int next = 0;
        int found = 0;
        while (in.remaining() > 0) {
            next += in.integer();
            for (int included = in.integer(); included > 0; included--) {
                members[found++] = next++;
            }
        }
        return members;
    }

    void writeTo(BodyWriter out) {
        out.bytes(encoded);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof LayerSet set && Arrays.equals(encoded, set.encoded);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(encoded);
    }

    @Override
    public String toString() {
        return Arrays.toString(toArray());
    }
}
