package io.spg99.operations.rotation;

import java.io.IOException;
import java.util.Collection;

/** Gives a rotation access to the certificates of one node. */
public interface NodeCertificates {

    /** The names of the certificates that the node may have. */
    Collection<String> names();

    /** Replaces each of them, and its private key, with one from the CA that issues now. Blocks. */
    void reissue() throws IOException;
}
