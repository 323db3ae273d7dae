package io.spg99.client.transfer;

import io.spg99.base.text.Digests;

/** A short hash, by which a later command notices that a definition has changed. */
public final class DefinitionHash {

    private static final int BYTES = 8;

    private DefinitionHash() {}

    public static String of(String text) {
        return Digests.sha256Hex(text).substring(0, 2 * BYTES);
    }
}
