package io.spg99.client.option;

import io.spg99.base.text.SavedText;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.CharacterCodingException;
import java.nio.file.Files;
import java.util.Optional;

/** The options of {@code db branch} and {@code db reset} for masked and schema-only branches. */
public final class PrepareOptions {

    private static final String PREPARE = "--prepare";
    private static final String SCHEMA_ONLY = "--schema-only";

    /** The server's limit. */
    private static final int MAX_BYTES = 48 * 1024;

    private PrepareOptions() {}

    public static Command addTo(Command command) {
        return command.option(
                        PREPARE + " FILE", "Run this SQL before anybody can connect, and at each reset (-: stdin).")
                .option(SCHEMA_ONLY, "Copy the schema without the rows, also at each reset.");
    }

    public static Json addTo(Json from, Call call) {
        read(call, PREPARE).ifPresent(script -> from.with("prepare", script));
        return call.has(SCHEMA_ONLY) ? from.with("schema_only", true) : from;
    }

    /** Returns the text of the file that the option names. */
    public static Optional<String> read(Call call, String option) {
        return call.value(option).map(file -> {
            try (InputStream in = file.equals("-")
                    ? call.caller().in()
                    : Files.newInputStream(call.caller().directory().resolve(file))) {
                byte[] bytes = in.readNBytes(MAX_BYTES + 1);
                if (bytes.length > MAX_BYTES) {
                    throw Failure.wrongCall(
                            "%s: %s is longer than %d KiB; keep the SQL in a procedure of the parent, and CALL that"
                                    .formatted(option, file, MAX_BYTES / 1024));
                }
                return SavedText.decode(bytes);
            } catch (CharacterCodingException e) {
                throw Failure.wrongCall("%s: %s is not valid UTF-8".formatted(option, file));
            } catch (IOException e) {
                throw Failure.wrongCall("%s: cannot read the file '%s'; name a file with SQL, or - for standard input"
                        .formatted(option, file));
            }
        });
    }
}
