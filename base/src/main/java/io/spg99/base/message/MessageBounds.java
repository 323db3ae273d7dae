package io.spg99.base.message;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.List;

/** Shortens fields of messages. Their constructors call it, so that {@code dev} shows the same as a cluster. */
public final class MessageBounds {

    /** The limit of a reason or another free text, unless a message has a list of them. */
    public static final int TEXT_BYTES = 8000;

    private static final String GAP = " [...] ";

    private MessageBounds() {}

    public static String text(String text) {
        return text(text, TEXT_BYTES);
    }

    /** Leaves out the middle of a text with more bytes of UTF-8, because an error often ends with its cause or remedy. */
    public static String text(String text, int mostBytes) {
        // A char takes at most three bytes.
        if (text.length() <= mostBytes / 3) {
            return text;
        }
        byte[] bytes = text.getBytes(UTF_8);
        if (bytes.length <= mostBytes) {
            return text;
        }
        int head = (mostBytes - GAP.length()) / 2;
        int tail = bytes.length - head;
        while (continuesCharacter(bytes[head])) {
            head--;
        }
        while (continuesCharacter(bytes[tail])) {
            tail++;
        }
        return new String(bytes, 0, head, UTF_8) + GAP + new String(bytes, tail, bytes.length - tail, UTF_8);
    }

    private static boolean continuesCharacter(byte value) {
        return (value & 0xC0) == 0x80;
    }

    public static <T> List<T> first(List<T> items, int most) {
        return List.copyOf(items.subList(0, Math.min(items.size(), most)));
    }

    public static <T> List<T> last(List<T> items, int most) {
        return List.copyOf(items.subList(Math.max(0, items.size() - most), items.size()));
    }
}
