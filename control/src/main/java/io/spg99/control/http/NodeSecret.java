package io.spg99.control.http;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import org.apache.pekko.http.javadsl.model.HttpRequest;

/**
 * Proves that a client can read a control node's {@code secrets/} directory. The node writes a new secret there at each
 * start and accepts only its own, so an old copy of the directory proves nothing.
 */
public final class NodeSecret {

    public static final String HEADER = "Spg99-Node-Secret";

    private final String text;

    public NodeSecret(String text) {
        this.text = text;
    }

    boolean isIn(HttpRequest request) {
        return request.getHeader(HEADER)
                .filter(header -> same(header.value(), text))
                .isPresent();
    }

    /** Compares secrets in constant time. */
    public static boolean same(String sent, String known) {
        return MessageDigest.isEqual(sent.getBytes(StandardCharsets.UTF_8), known.getBytes(StandardCharsets.UTF_8));
    }
}
