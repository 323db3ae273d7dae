package io.spg99.snapshot.codec;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/** Writes the numbers, texts and paths of a manifest or a run table. {@link BodyReader} reads them. */
public final class BodyWriter {

    static final int LONGEST_TEXT = 255;

    private byte[] bytes = new byte[64];
    private int length;
    private String before = "";

    /** Writes a number as LEB128. */
    public void number(long value) {
        reserve(10);
        long rest = value;
        while ((rest & ~0x7FL) != 0) {
            bytes[length++] = (byte) ((rest & 0x7F) | 0x80);
            rest >>>= 7;
        }
        bytes[length++] = (byte) rest;
    }

    /** Writes a signed number in zigzag encoding, so that a small negative number is short too. */
    public void signed(long value) {
        number((value << 1) ^ (value >> 63));
    }

    public void fixed(long value) {
        append(SnapshotBytes.buffer(Long.BYTES).putLong(value).array());
    }

    public void bytes(byte[] value) {
        number(value.length);
        append(value);
    }

    public void text(String value) {
        if (value.length() > LONGEST_TEXT) {
            throw new IllegalArgumentException("text is too long: length=" + value.length());
        }
        bytes(value.getBytes(StandardCharsets.US_ASCII));
    }

    public void path(String path) {
        int shared = 0;
        while (shared < Math.min(path.length(), before.length()) && path.charAt(shared) == before.charAt(shared)) {
            shared++;
        }
        number(shared);
        text(path.substring(shared));
        before = path;
    }

    private void append(byte[] more) {
        reserve(more.length);
        System.arraycopy(more, 0, bytes, length, more.length);
        length += more.length;
    }

    private void reserve(int more) {
        if (bytes.length - length < more) {
            bytes = Arrays.copyOf(bytes, Math.addExact(Math.addExact(length, length / 2), more));
        }
    }

    public byte[] toByteArray() {
        return Arrays.copyOf(bytes, length);
    }
}
