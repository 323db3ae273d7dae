package io.spg99.operations.rotation;

import java.util.List;

/**
 * The fingerprints of the keys on one node's disk. In each list the older key comes first.
 *
 * @param masterKeys empty unless it is a control node
 * @param cas the CAs that the node trusts
 * @param caKeys the CAs whose keys it has; it issues with the first
 * @param issuers the CAs that issued its certificates
 * @param loaded whether every part of the node uses these files by now
 */
record KeyState(List<String> masterKeys, List<String> cas, List<String> caKeys, List<String> issuers, boolean loaded) {

    KeyState {
        masterKeys = List.copyOf(masterKeys);
        cas = List.copyOf(cas);
        caKeys = List.copyOf(caKeys);
        issuers = List.copyOf(issuers);
    }

    boolean isControl() {
        return !masterKeys.isEmpty();
    }
}
