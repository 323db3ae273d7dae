package io.spg99.storage.object;

/** A part of an object: {@code length} bytes from {@code offset} on. */
public record ObjectRange(String key, long offset, int length) {

    public ObjectRange {
        if (offset < 0 || length < 0 || offset > Long.MAX_VALUE - length) {
            throw new IllegalArgumentException("not a range: key=" + key + " offset=" + offset + " length=" + length);
        }
    }

    /** The offset of the first byte after the range. */
    public long end() {
        return offset + length;
    }
}
