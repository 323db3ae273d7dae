package io.spg99.operations.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.tls.IdentityKeys;
import io.spg99.base.tls.RevokedSerials;
import io.spg99.operations.pki.CertificateRecords.Holding;
import io.spg99.testrules.Seed;
import java.io.IOException;
import java.math.BigInteger;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CertificateRecordsTest {

    private static final CertificateRecords EMPTY = CertificateRecords.EMPTY;

    /** When all the certificates were issued. */
    private static final long T = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

    private static final List<X509Certificate> CERTIFICATES = new ArrayList<>();

    @BeforeAll
    static void issue(@TempDir Path directory) throws IOException, GeneralSecurityException {
        PlatformPki pki = PlatformPki.open(directory, Clock.fixed(Instant.ofEpochMilli(T), ZoneOffset.UTC));
        for (int i = 0; i < 4; i++) {
            CERTIFICATES.addAll(IdentityKeys.certificates(pki.internal("c" + i).certificate()));
        }
    }

    private static List<X509Certificate> of(int... numbers) {
        return Arrays.stream(numbers).mapToObj(CERTIFICATES::get).toList();
    }

    private static void assertRevoked(List<X509Certificate> expected, CertificateRecords records) {
        assertEquals(
                expected.stream().map(X509Certificate::getSerialNumber).collect(Collectors.toSet()),
                records.revoked().serials());
    }

    @Test
    void aRemovalRevokesWhatTheNodeGotAtItsJoinAtRenewalsAndByItself() {
        CertificateRecords records = EMPTY.joined("db1", of(0), T)
                .renewed("db1", of(1), T + 1)
                .reported("db1", of(0, 1, 2))
                .joined("db2", of(3), T);
        assertRevoked(of(), records);
        assertRevoked(of(0, 1, 2), records.removed("db1", T + 2));
        assertRevoked(of(0, 1, 2), records.removed("db1", T - 1000));
    }

    @Test
    void aRemovalRevokesCertificatesThatTheRemovingNodeHadNotHeardOf() {
        CertificateRecords removing = EMPTY.removed("db1", T + 10);
        assertRevoked(of(0), removing.merge(EMPTY.joined("db1", of(0), T)));
        assertRevoked(of(0), removing.merge(EMPTY.reported("db1", of(0))));
        assertRevoked(of(0), removing.renewed("db1", of(0), T + 20));
    }

    @Test
    void concurrentRemovalsBothCount() {
        CertificateRecords common = EMPTY.joined("db1", of(0), T).joined("db2", of(1), T);
        assertRevoked(of(0, 1), common.removed("db1", T + 5).merge(common.removed("db2", T + 5)));
    }

    @Test
    void aMachineThatJoinsUnderARemovedNameIsValid_evenIfClocksDiffer() {
        CertificateRecords again = EMPTY.joined("db1", of(0), T)
                .removed("db1", T + 60_000)
                .joined("db1", of(1), T)
                .renewed("db1", of(2), T)
                .reported("db1", of(1, 3));
        assertRevoked(of(0), again);
        assertRevoked(of(0, 1, 2, 3), again.removed("db1", T + 1));
    }

    @Test
    void aRenamedNodeKeepsItsCertificates_unlessTheyAreRevokedAlready() {
        CertificateRecords before = EMPTY.joined("old", of(0), T + 10);
        assertTrue(before.isHeldByOther("new", CERTIFICATES.getFirst()));
        CertificateRecords renamed = before.renamed("new", of(0), T);
        assertRevoked(of(), renamed.removed("old", T + 20).merge(before));
        assertRevoked(of(0), before.removed("old", T + 20).renamed("new", of(0), T + 30));
    }

    @Test
    void expiredCertificatesAreForgotten() {
        CertificateRecords records = EMPTY.joined("db1", of(0), T);
        long end = CERTIFICATES.getFirst().getNotAfter().toInstant().toEpochMilli();
        assertTrue(records.withoutExpired(end).hasValid("db1"));
        assertFalse(records.withoutExpired(end + 1).hasValid("db1"));
    }

    @Test
    void copiesBecomeEqual_andNoRevocationIsUndone() {
        Random random = Seed.random();
        for (int round = 0; round < 200; round++) {
            List<CertificateRecords> copies = new ArrayList<>(List.of(EMPTY, EMPTY, EMPTY));
            for (int step = 0; step < 12; step++) {
                int at = random.nextInt(3);
                CertificateRecords before = copies.get(at);
                String node = "db" + random.nextInt(2);
                List<X509Certificate> one = of(random.nextInt(4));
                long now = T + random.nextInt(10) - 5;
                copies.set(
                        at,
                        switch (random.nextInt(6)) {
                            case 0 -> before.joined(node, one, now);
                            case 1 -> before.renewed(node, one, now);
                            case 2 -> before.reported(node, one);
                            case 3 -> before.renamed(node, one, now);
                            case 4 -> before.removed(node, now);
                            default -> before.merge(copies.get(random.nextInt(3)));
                        });
                assertTrue(copies.get(at)
                        .revoked()
                        .serials()
                        .containsAll(before.revoked().serials()));
            }
            for (int step = 0; step < 9; step++) {
                copies.set(step % 3, copies.get(step % 3).merge(copies.get((step + 2) % 3)));
            }
            assertEquals(1, Set.copyOf(copies).size());
        }
    }

    @Test
    void theFilesKeepTheirFormat(@TempDir Path pki) throws IOException {
        String golden = """
                {"format":1,"certificates":{"7":{"node":"db2","since":9,"expires":20,"revoked":false},\
                "170141183460469231731687303715884105727":{"node":"db1","since":1,"expires":20,"revoked":true}},\
                "removals":{"db1":5}}""";
        Files.writeString(pki.resolve("certificates.json"), golden);
        BigInteger largest = BigInteger.TWO.pow(127).subtract(BigInteger.ONE);
        CertificateRecords records = new CertificateRecords(
                Map.of(
                        BigInteger.valueOf(7),
                        new Holding("db2", 9, 20, false),
                        largest,
                        new Holding("db1", 1, 20, true)),
                Map.of("db1", 5L));
        CertificateRecordsFile file = new CertificateRecordsFile(pki);
        assertEquals(records, file.read());

        file.write(records);
        assertEquals(records, file.read());
        assertEquals(largest + "\n", Files.readString(pki.resolve("revoked")));
    }

    @Test
    void damagedRecordsUndoNoRevocation(@TempDir Path pki) throws IOException {
        CertificateRecordsFile file = new CertificateRecordsFile(pki);
        CertificateRecords records = EMPTY.joined("db1", of(0), T);
        file.write(records);
        assertFalse(Files.exists(pki.resolve("revoked")));
        file.write(records.removed("db1", T));

        Files.writeString(pki.resolve("certificates.json"), "{\"format\":1,");
        file.write(file.read());

        assertTrue(RevokedSerials.read(pki.resolve("revoked")).contains(CERTIFICATES.getFirst()));
    }

    @Test
    void aDeletedOrEmptiedListOfSerialsIsRestored(@TempDir Path pki) throws IOException {
        Path revoked = pki.resolve("revoked");
        CertificateRecordsFile file = new CertificateRecordsFile(pki);
        file.restoreRevoked();
        assertFalse(Files.exists(revoked));
        file.write(EMPTY.joined("db1", of(0), T).removed("db1", T));
        String list = CERTIFICATES.getFirst().getSerialNumber() + "\n";

        Files.delete(revoked);
        file.restoreRevoked();
        assertEquals(list, Files.readString(revoked));

        Files.writeString(revoked, "");
        file.restoreRevoked();
        assertEquals(list, Files.readString(revoked));
    }

    @Test
    void aListOfSerialsThatLooksUnchangedIsNotReadAgain(@TempDir Path pki) throws IOException {
        Path revoked = pki.resolve("revoked");
        CertificateRecordsFile file = new CertificateRecordsFile(pki);
        file.write(EMPTY.joined("db1", of(0), T).removed("db1", T));
        file.restoreRevoked();
        FileTime modified = Files.getLastModifiedTime(revoked);
        // Only a read can notice this change.
        String blank = " ".repeat(Files.readString(revoked).length());
        Files.setLastModifiedTime(Files.writeString(revoked, blank), modified);

        file.restoreRevoked();

        assertEquals(blank, Files.readString(revoked));
    }

    @Test
    void aListOfSerialsIsReadAsWritten_andRefusedIfDamaged(@TempDir Path pki) throws IOException {
        Random random = Seed.random();
        for (int size = 0; size < 20; size++) {
            RevokedSerials list = new RevokedSerials(Stream.generate(() -> new BigInteger(127, random))
                    .limit(size)
                    .collect(Collectors.toSet()));
            assertEquals(list, RevokedSerials.parse(list.text()));
        }
        Path file = Files.writeString(pki.resolve("revoked"), "12\n7F\n");
        assertTrue(assertThrows(IOException.class, () -> RevokedSerials.read(file))
                .toString()
                .contains("copy the file"));
    }

    @Test
    void aSigningRequestCarriesTheNameOfItsNode() throws IOException {
        for (String name : List.of("db1", "#a, b=\\ü")) {
            assertEquals(
                    Optional.of(name),
                    SigningRequest.node(SigningRequest.makeFor(name).text()));
        }
        assertEquals(Optional.empty(), SigningRequest.node(SigningRequest.make().text()));
        assertEquals(Optional.empty(), SigningRequest.node("no request"));
    }

    @Test
    void aClockThatIsYearsAheadUndoesNoRevocation() {
        CertificateRecords revoked = new CertificateRecords(
                Map.of(BigInteger.ONE, new CertificateRecords.Holding("db1", 0, 1000, true)), Map.of());

        assertEquals(revoked, revoked.withoutExpired(Duration.ofDays(3000).toMillis()));
        assertEquals(
                CertificateRecords.EMPTY,
                revoked.withoutExpired(Duration.ofDays(4000).toMillis()));
    }

    @Test
    void aControlNodeThatRenewsByAClockFromBeforeARemovalOfItsNameStaysValid(@TempDir Path pki)
            throws IOException, GeneralSecurityException {
        Clock right = Clock.fixed(Instant.ofEpochMilli(T), ZoneOffset.UTC);
        Path file = PlatformPki.open(pki, right).internal("member").certificate();
        CertificateRecords joined = EMPTY.removed("db1", T - 60_000).joined("db1", IdentityKeys.certificates(file), T);
        Clock behind = Clock.offset(right, Duration.ofDays(-1000));

        PlatformPki.open(pki, behind).internal("member");

        List<X509Certificate> renewed = IdentityKeys.certificates(file);
        assertRevoked(of(), joined.reported("db1", renewed));
        assertRevoked(renewed, EMPTY.removed("db1", T + 1).reported("db1", renewed));
        renewed.getFirst().checkValidity(Date.from(behind.instant()));
        renewed.getFirst().checkValidity(Date.from(right.instant()));
    }
}
