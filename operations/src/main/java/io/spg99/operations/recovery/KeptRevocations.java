package io.spg99.operations.recovery;

import io.spg99.catalog.secret.PlatformKeyRows.RevokedCertificate;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.pki.CertificateRecords;
import io.spg99.operations.pki.CertificateRecordsFile;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/** Carries revoked certificates through the catalog, because a recovered platform has the same CA but new disks. */
public final class KeptRevocations {

    private KeptRevocations() {}

    /** Returns what the catalog must have of a node's records. */
    public static List<RevokedCertificate> of(CertificateRecords records) {
        return records.certificates().entrySet().stream()
                .filter(held -> held.getValue().revoked())
                .map(held -> new RevokedCertificate(
                        held.getKey().toString(),
                        held.getValue().node(),
                        held.getValue().since(),
                        held.getValue().expires()))
                .toList();
    }

    /** Adds the revoked certificates to the first node's records, from which the other nodes get them. Blocks. */
    static void restore(Path data, List<RevokedCertificate> revoked) throws IOException {
        if (revoked.isEmpty()) {
            return;
        }
        Map<BigInteger, CertificateRecords.Holding> held = revoked.stream()
                .collect(Collectors.toMap(
                        one -> new BigInteger(one.serial()),
                        one -> new CertificateRecords.Holding(one.node(), one.since(), one.expires(), true)));
        CertificateRecordsFile file = new CertificateRecordsFile(KeyPaths.pki(data));
        file.write(file.read().merge(new CertificateRecords(held, Map.of())));
    }
}
