package io.spg99.client.each;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.FakeApiServer.Outcome;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** Gives each test of {@code spg99 each} a directory, and the databases {@code a} to {@code d} of the tenant {@code shop}. */
public abstract class EachFixture {

    Path directory;
    FakeCustomers shop;

    @BeforeEach
    void start(@TempDir Path temporary) throws IOException {
        directory = temporary;
        shop = new FakeCustomers(directory, "a", "b", "c", "d");
    }

    @AfterEach
    void stop() {
        shop.close();
    }

    /** Asserts the exit code, and that the output or the messages have each of the texts. */
    public static Outcome expect(int exitCode, Outcome outcome, String... texts) {
        assertEquals(exitCode, outcome.exitCode(), outcome::toString);
        for (String text : texts) {
            assertTrue((outcome.out() + outcome.err()).contains(text), () -> text + " is not in " + outcome);
        }
        return outcome;
    }

    Path write(String file, String text) throws IOException {
        return Files.writeString(directory.resolve(file), text);
    }

    String read(String file) throws IOException {
        return Files.readString(directory.resolve(file));
    }

    void forgetRuns() throws IOException {
        Files.deleteIfExists(directory.resolve("runs"));
    }
}
