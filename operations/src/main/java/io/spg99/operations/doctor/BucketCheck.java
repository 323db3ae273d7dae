package io.spg99.operations.doctor;

import io.spg99.storage.encryption.BucketKeyException;
import io.spg99.storage.object.BucketProbe;
import io.spg99.storage.object.RequestObserver;
import io.spg99.storage.object.S3Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * Checks object storage, and compares the clock of its server with this machine's.
 *
 * @param writes whether to write and delete a scratch object too
 */
record BucketCheck(CheckedNode target, boolean writes, Clock clock) implements DoctorCheck {

    /** The time limit of each call. */
    private static final Duration LIMIT = Duration.ofSeconds(10);

    /** The check makes at most six calls. */
    static final Duration LONGEST = LIMIT.multipliedBy(6);

    @Override
    public String name() {
        return "bucket";
    }

    @Override
    public List<CheckResult> run() throws IOException {
        if (!target.has("compute") && !target.has("pageserver")) {
            return List.of(ok("the roles of this node do not use object storage"));
        }
        Optional<S3Settings> settings;
        try {
            settings = target.bucket();
        } catch (IOException e) {
            return List.of(problem(String.valueOf(e.getMessage()), "correct the setting"));
        }
        List<CheckResult> findings = settings.isPresent() ? bucket(settings.get()) : List.of(directory());
        return findings.getFirst().status() == CheckResult.Status.PROBLEM
                ? findings
                : Stream.concat(findings.stream(), Stream.of(keys())).toList();
    }

    private CheckResult keys() {
        try {
            return ok(target.checkBucketKeys()
                    .map(key -> "new objects are encrypted with the bucket key " + key)
                    .orElse("objects are not encrypted, because spg99.object-storage.key-file is not set"));
        } catch (BucketKeyException e) {
            return problem(e.reason(), e.fix());
        } catch (IOException e) {
            return warning(
                    "it is not known whether the objects are encrypted: " + e.getMessage(),
                    "run the check as the user that runs SPG99");
        }
    }

    private List<CheckResult> bucket(S3Settings settings) {
        try (BucketProbe probe = new BucketProbe(settings, RequestObserver.NONE, LIMIT)) {
            Instant asked = clock.instant();
            BucketProbe.Listing listing = probe.list();
            Optional<CheckResult> time = listing.serverTime()
                    .map(theirs -> ClockCheck.compare("the S3 server", theirs, asked, clock.instant()));
            String encryption = settings.encryption().isPresent() ? " encryption," : "";
            String works = writes
                    ? "listing, conditional writes,%s ranged reads and deletion work".formatted(encryption)
                    : "listing works";
            CheckResult finding = listing.fault()
                    .or(() -> writes ? probe.write() : Optional.empty())
                    .map(fault -> problem(fault.cause(), fault.fix()))
                    .orElseGet(() -> ok("%s in the bucket %s".formatted(works, settings.bucket())));
            return Stream.concat(Stream.of(finding), time.stream()).toList();
        }
    }

    private CheckResult directory() throws IOException {
        Path objects = target.data().resolve("objects");
        boolean hasPeers =
                target.node().filter(file -> !file.otherSeeds().isEmpty()).isPresent();
        return hasPeers && !(Files.isDirectory(target.data()) && target.hasSharedObjects())
                ? warning(
                        "object storage is the directory %s, which other machines do not seem to share"
                                .formatted(objects),
                        "set spg99.object-storage.kind = s3, or mount one shared directory there on all machines")
                : ok("object storage is the directory " + objects);
    }
}
