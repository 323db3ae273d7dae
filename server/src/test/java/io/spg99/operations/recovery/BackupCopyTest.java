package io.spg99.operations.recovery;

import static io.spg99.server.system.SystemFixtures.systemTimeline;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.input.UserError;
import io.spg99.postgres.wal.TimelineId;
import io.spg99.server.site.CopyTarget;
import io.spg99.server.site.RecoverySite;
import io.spg99.server.system.SystemTimeline;
import io.spg99.snapshot.backup.CopyPass;
import io.spg99.storage.object.LocalObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** What {@code spg99 backup copy} refuses before a pass. No test here makes a request to a bucket. */
class BackupCopyTest {

    private static final String ID = "a".repeat(32);

    @TempDir
    private Path directory;

    private PlatformSite site(String settings) throws IOException {
        return RecoverySite.of(
                Optional.of(directory.resolve("data")),
                Optional.of(Files.writeString(directory.resolve("dev.conf"), settings)));
    }

    private static void assertRefused(String reason, Executable call) {
        String message = assertThrows(UserError.class, call).toString();
        assertTrue(message.contains(reason) && !message.contains("swordfish"), message);
    }

    @Test
    void givenADirectoryThatSharesObjectsWithTheSource_thenItIsRefused() throws IOException {
        PlatformSite site = site("");
        Path objects = Files.createDirectories(directory.resolve("data/objects"));
        Path link = Files.createSymbolicLink(directory.resolve("link"), objects);

        for (Path target : List.of(objects, objects.resolve("new/copy"), link.resolve("copy"), directory)) {
            assertRefused("own storage", () -> CopyTarget.of(site, target.toString()));
        }
        assertEquals(objects + "2", CopyTarget.of(site, objects + "2").name());
    }

    @Test
    void givenAMistypedBucketOrADirectoryWithFiles_thenItIsRefused() throws IOException {
        PlatformSite site = site("");
        for (String target : List.of("s3:/second/x", "S3:second", "s3//second", "root@db2:/backup", "~/backup")) {
            assertRefused("s3://BUCKET/PREFIX", () -> CopyTarget.of(site, target));
        }
        Path used = Files.createDirectory(directory.resolve("12:30"));
        assertEquals(used.toString(), CopyTarget.of(site, used.toString()).name());
        Files.createFile(used.resolve("notes"));
        assertRefused("neither empty nor a copy", () -> CopyTarget.of(site, used.toString()));
    }

    @Test
    void givenABucket_thenItMustBeApartFromTheSourceAndHaveValidSettingsOfItsOwn() throws IOException {
        String source = """
                spg99.object-storage { kind = s3, s3 { endpoint = "http://127.0.0.1:1", bucket = first, prefix = a/b } }
                spg99.backup.s3.endpoint = "http://127.0.0.1:1/"
                """;
        PlatformSite site = site(source);

        for (String target : List.of("s3://first", "s3://first/a/", "s3://first/a/b", "s3://first/a/b/c")) {
            assertRefused("own storage", () -> CopyTarget.of(site, target));
        }
        assertEquals("s3://first/a/bc", CopyTarget.of(site, "s3://first/a/bc").name());
        assertRefused("s3://BUCKET/PREFIX", () -> CopyTarget.of(site, "s3://key:swordfish@second/x"));
        assertRefused(
                "spg99.backup.s3.kms-key-id needs encryption",
                () -> CopyTarget.of(site(source + "spg99.backup.s3.kms-key-id = k"), "s3://second"));
    }

    @Test
    void givenASourceWithoutExactlyOnePlatformThatHasRun_thenTheTargetIsNotEvenCreated() throws IOException {
        PlatformSite site = site("");
        Path target = directory.resolve("copy");
        BackupCopy copy = new BackupCopy(
                site,
                CopyTarget.of(site, target.toString()),
                Optional.empty(),
                Duration.ZERO,
                Duration.ZERO,
                line -> {});
        assertRefused("is empty", () -> copy.once(CopyPass.VERIFY_WITHIN));

        LocalObjectStore bucket = new LocalObjectStore(directory.resolve("data/objects"));
        for (String name : List.of("begin", "created", "recoveries/000000001/begin")) {
            bucket.putIfAbsent("system/" + ID + "/" + name, new byte[0]);
        }
        assertRefused("has not run since", () -> copy.once(CopyPass.VERIFY_WITHIN));

        bucket.putIfAbsent("system/" + "b".repeat(32) + "/begin", new byte[0]);
        assertRefused("--platform", () -> copy.once(CopyPass.VERIFY_WITHIN));
        assertFalse(Files.exists(target));
    }

    @Test
    void givenACopy_thenANodeRefusesToRunOnItWithoutARecovery() throws IOException {
        LocalObjectStore bucket = new LocalObjectStore(directory);
        SystemTimeline system = systemTimeline(bucket, new TimelineId(ID));
        assertEquals(Optional.empty(), system.mismatch());

        bucket.putIfAbsent("backup/catalog/" + ID + "/0000000000400010-01B8DAC5B400", new byte[0]);

        assertTrue(system.mismatch().orElseThrow().contains("run 'spg99 recover' on it"));
    }
}
