package io.spg99.operations.pki;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.tls.FollowedFiles;
import io.spg99.base.tls.RevokedSerials;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.ReentrantLock;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A node's copy of the {@link CertificateRecords}, and the {@link RevokedSerials} that follow from it. The names of the
 * records' fields are part of the format. Its methods block.
 */
public final class CertificateRecordsFile {

    private static final int FORMAT = 1;

    private static final Logger LOG = LoggerFactory.getLogger(CertificateRecordsFile.class);

    private static final ObjectMapper JSON = new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    private record Content(
            int format, Map<BigInteger, CertificateRecords.Holding> certificates, Map<String, Long> removals) {

        Content {
            if (format != FORMAT) {
                throw new IllegalArgumentException("unknown format: " + format);
            }
            certificates = Map.copyOf(certificates);
            removals = Map.copyOf(removals);
        }
    }

    private final Path records;
    private final Path revoked;
    private final FollowedFiles<RevokedSerials> followed;

    private final ReentrantLock listing = new ReentrantLock();

    /** What the list of revoked serial numbers must contain. Guarded by {@link #listing}, as is the next field. */
    private final Set<BigInteger> known = new HashSet<>();

    private boolean warned;

    /** @param directory {@code pki} */
    public CertificateRecordsFile(Path directory) {
        records = directory.resolve("certificates.json");
        revoked = RevokedSerials.beside(directory.resolve(PlatformPki.CA));
        followed = new FollowedFiles<>(List.of(revoked), replacing -> RevokedSerials.read(revoked));
    }

    /** A file that cannot be read does not keep the node from starting, because the other nodes have copies. */
    public CertificateRecords read() {
        if (!Files.exists(records)) {
            return CertificateRecords.EMPTY;
        }
        try {
            Content content = JSON.readValue(records.toFile(), Content.class);
            return content == null
                    ? CertificateRecords.EMPTY
                    : new CertificateRecords(content.certificates(), content.removals());
        } catch (IOException e) {
            LOG.warn("cannot read {}, so it is fetched from the other nodes: {}", records, e.toString());
            return CertificateRecords.EMPTY;
        }
    }

    /** Only adds to the revoked serial numbers, so that lost records cannot make a certificate valid again. */
    public void write(CertificateRecords current) throws IOException {
        listing.lock();
        try {
            known.addAll(current.revoked().serials());
            completeRevoked();
        } finally {
            listing.unlock();
        }
        DurableFiles.write(
                records, JSON.writeValueAsBytes(new Content(FORMAT, current.certificates(), current.removals())));
    }

    /**
     * Puts back the revoked serial numbers if their file was deleted or shortened. It costs one {@code stat} while the
     * file is unchanged. Only logs a failure.
     */
    public void restoreRevoked() {
        listing.lock();
        try {
            if (!known.isEmpty() && !followed.get().serials().equals(known)) {
                completeRevoked();
            }
            warned = false;
        } catch (IOException e) {
            if (!warned) {
                LOG.warn("cannot restore {}, will retry: {}", revoked, e.toString());
            }
            warned = true;
        } finally {
            listing.unlock();
        }
    }

    private void completeRevoked() throws IOException {
        Set<BigInteger> listed = RevokedSerials.read(revoked).serials();
        known.addAll(listed);
        if (!listed.containsAll(known)) {
            DurableFiles.write(revoked, new RevokedSerials(known).text().getBytes(StandardCharsets.US_ASCII));
        }
    }
}
