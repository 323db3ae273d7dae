package io.spg99.server.certificate;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.spg99.base.tls.TlsIdentity;
import io.spg99.operations.pki.IssuedIdentities;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class OwnRenewalTest {

    @Test
    void anUnexpectedFailureDoesNotReachTheScheduler(@TempDir Path pki) throws IOException {
        PlatformPki authority = PlatformPki.open(pki, Clock.systemUTC());
        assertDoesNotThrow(() -> OwnRenewal.renew(authority, () -> {
            throw new IllegalStateException("no hosts");
        }));
    }

    @Test
    void givenAnIssuerWhoseClockIsAhead_whenItRenewsAMembersCertificate_thenThatBeginsLikeTheOldOne(@TempDir Path pki)
            throws IOException {
        Path file = PlatformPki.open(pki, Clock.systemUTC())
                .internal(TlsIdentity.MEMBER)
                .certificate();
        IssuedIdentities node = new IssuedIdentities(pki);
        Instant since = node.validSince();
        Clock ahead = Clock.offset(Clock.systemUTC(), Duration.ofDays(400));
        List<String> names = List.of(TlsIdentity.MEMBER);
        String request = SigningRequest.texts(node.due(names, List.of(), ahead))
                .values()
                .iterator()
                .next();

        Files.writeString(
                file,
                PlatformPki.open(pki, ahead).renew(TlsIdentity.MEMBER, List.of(), SigningRequest.key(request), since));

        assertEquals(since, node.validSince());
        assertEquals(Map.of(), node.due(names, List.of(), ahead));
    }
}
