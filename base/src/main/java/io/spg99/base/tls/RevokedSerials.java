package io.spg99.base.tls;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * The file {@code revoked} beside the CA's certificate: one decimal serial number on each line. The guard library reads
 * the same format inside PostgreSQL. Serial numbers are random, so one list serves all of the platform's CAs.
 *
 * <p>It is not an X.509 CRL, because OpenSSL refuses every certificate of a CA whose CRL is missing or has expired. A
 * mistake in the rotation of a CA, or a long shutdown, would then lock all nodes out.
 */
public record RevokedSerials(Set<BigInteger> serials) {

    public RevokedSerials {
        serials = Set.copyOf(serials);
    }

    public static Path beside(Path ca) {
        return ca.resolveSibling("revoked");
    }

    /** A missing file is an empty list. */
    public static RevokedSerials read(Path file) throws IOException {
        try {
            return parse(Files.readString(file, StandardCharsets.ISO_8859_1));
        } catch (NoSuchFileException e) {
            return new RevokedSerials(Set.of());
        } catch (NumberFormatException e) {
            throw new IOException(file + " has a line that is not a serial number: copy the file from another node", e);
        }
    }

    /** @throws NumberFormatException if a line is not a number */
    public static RevokedSerials parse(String text) {
        return new RevokedSerials(text.lines()
                .filter(line -> !line.isBlank())
                .map(BigInteger::new)
                .collect(Collectors.toSet()));
    }

    public boolean contains(X509Certificate certificate) {
        return serials.contains(certificate.getSerialNumber());
    }

    public String text() {
        return serials.stream().sorted().map(serial -> serial + "\n").collect(Collectors.joining());
    }
}
