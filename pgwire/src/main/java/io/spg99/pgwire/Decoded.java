package io.spg99.pgwire;

/** The result of decoding the bytes so far. Only a {@link Message} consumes any. */
public sealed interface Decoded<T> {

    record Message<T>(T value) implements Decoded<T> {}

    record NeedMore<T>() implements Decoded<T> {}

    /** The connection cannot continue. The caller sends this error and closes it. */
    record Malformed<T>(SqlError error) implements Decoded<T> {}

    static <T> Decoded<T> message(T value) {
        return new Message<>(value);
    }

    static <T> Decoded<T> needMore() {
        return new NeedMore<>();
    }

    static <T> Decoded<T> malformed(String message) {
        return new Malformed<>(SqlError.protocolViolation(message));
    }
}
