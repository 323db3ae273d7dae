package io.spg99.storage.object;

import static io.spg99.storage.object.ObjectFixtures.s3ObjectStore;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class S3CredentialsTest {

    @Test
    void givenAFileOfCredentials_whenItChanges_thenRequestsUseTheNewKey(@TempDir Path directory) throws IOException {
        assumeTrue(
                Stream.of("AWS_ACCESS_KEY_ID", "AWS_PROFILE", "AWS_WEB_IDENTITY_TOKEN_FILE")
                        .noneMatch(System.getenv()::containsKey),
                "the environment names credentials of AWS, which come before the file");
        Path file = directory.resolve("credentials");
        write(file, "first", Instant.now());
        Map<String, String> properties = Map.of(
                "aws.sharedCredentialsFile", file.toString(),
                "aws.configFile", directory.resolve("none").toString(),
                "aws.disableEc2Metadata", "true");
        properties.forEach(System::setProperty);
        try (ScriptedBucket bucket = new ScriptedBucket();
                S3ObjectStore store = s3ObjectStore(bucket.settings(Optional.empty()), ScriptedBucket.patient())) {
            assertEquals("first", keyOfARequest(bucket, store));

            // Some file systems keep only whole seconds.
            write(file, "second", Instant.now().plusSeconds(2));

            Awaitility.await().untilAsserted(() -> assertEquals("second", keyOfARequest(bucket, store)));
        } finally {
            properties.keySet().forEach(System::clearProperty);
        }
    }

    private static void write(Path file, String key, Instant time) throws IOException {
        Files.writeString(file, "[default]\naws_access_key_id = " + key + "\naws_secret_access_key = secret\n");
        Files.setLastModifiedTime(file, FileTime.from(time));
    }

    private static String keyOfARequest(ScriptedBucket bucket, S3ObjectStore store) throws IOException {
        store.exists("a");
        String authorization = bucket.requests().getLast().headers().getFirst("Authorization");
        return authorization.replaceFirst(".*Credential=([^/]*)/.*", "$1");
    }
}
