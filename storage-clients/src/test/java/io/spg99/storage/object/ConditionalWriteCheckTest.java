package io.spg99.storage.object;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.storage.object.ScriptedBucket.Fault;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ConditionalWriteCheckTest {

    private ScriptedBucket bucket;
    private S3ObjectStore store;

    @BeforeEach
    void start() throws IOException {
        bucket = new ScriptedBucket();
        store = bucket.open(ScriptedBucket.patient());
    }

    @AfterEach
    void stop() {
        store.close();
        bucket.close();
    }

    @Test
    void givenAServerThatIgnoresTheConditionAndRefusesDeletions_thenItIsRefused() {
        bucket.follow(request -> request.method().equals("DELETE") ? Fault.FORBIDDEN : Fault.IGNORE_CONDITION);

        assertThrows(IOException.class, store::requireConditionalWrites);
    }

    @Test
    void givenAServerThatWasAwayAtTheStart_whenItIgnoresTheCondition_thenNoPutReplacesAnObject() throws IOException {
        bucket.store("a", new byte[] {1});
        bucket.follow(request -> Fault.FORBIDDEN);
        store.requireConditionalWrites();
        assertThrows(IOException.class, () -> store.putIfAbsent("a", new byte[] {2}));

        bucket.follow(request -> Fault.IGNORE_CONDITION);

        IOException e = assertThrows(IOException.class, () -> store.putIfAbsent("a", new byte[] {2}));
        assertTrue(String.valueOf(e.getMessage()).contains("If-None-Match"), e.getMessage());
        assertArrayEquals(new byte[] {1}, store.read("a", 0, 1));
    }

    @Test
    void givenAServerThatWasAwayAtTheStart_whenItHonoursTheCondition_thenItIsCheckedOnce() throws IOException {
        bucket.follow(request -> Fault.FORBIDDEN);
        store.requireConditionalWrites();
        bucket.follow(request -> Fault.NONE);

        assertTrue(store.putIfAbsent("a", new byte[1]));
        assertTrue(store.putIfAbsent("b", new byte[1]));

        assertEquals(3, checkRequests());
        assertEquals(List.of("a", "b"), bucket.keys());
    }

    @Test
    void givenCredentialsThatExcludeTheCheck_thenPutsSucceed_andDoNotEachRepeatIt() throws IOException {
        bucket.follow(request -> request.key().startsWith("probe/") ? Fault.FORBIDDEN : Fault.NONE);
        store.requireConditionalWrites();

        assertTrue(store.putIfAbsent("a", new byte[1]));
        assertTrue(store.putIfAbsent("b", new byte[1]));

        assertEquals(2, checkRequests());
    }

    private long checkRequests() {
        return bucket.requests().stream()
                .filter(request -> request.key().startsWith("probe/"))
                .count();
    }

    @ParameterizedTest
    @CsvSource({"NONE, true", "IGNORE_CONDITION, false", "NOT_IMPLEMENTED, false", "FORBIDDEN, false"})
    void aLargeFileGoesInPartsOnlyIfTheirCompletionHonoursTheCondition(
            Fault completion, boolean inParts, @TempDir Path directory) throws IOException {
        bucket.follow(request ->
                request.method().equals("POST") && request.query().contains("uploadId") ? completion : Fault.NONE);
        store.requireConditionalWrites();

        assertTrue(store.putIfAbsent("a", Files.write(directory.resolve("a"), new byte[S3ObjectStore.PART + 1])));

        assertEquals(
                inParts,
                bucket.requests().stream()
                        .anyMatch(request ->
                                request.key().equals("a") && request.query().contains("partNumber")));
        assertEquals(List.of("a"), bucket.keys());
    }
}
