package io.spg99.storage.file;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** Creates digests without the checked exception, which cannot occur for an algorithm that every Java has. */
public final class Digests {

    private Digests() {}

    public static MessageDigest sha256() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("every Java has SHA-256", e);
        }
    }
}
