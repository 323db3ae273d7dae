package io.spg99.client.transfer.dump;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.function.Executable;

/** What the tests of this package share. */
final class Dumps {

    private Dumps() {}

    static String whole(String body) {
        return "--\n-- PostgreSQL database dump\n--\n" + body + "\n--\n-- PostgreSQL database dump complete\n--\n";
    }

    static InputStream utf8(String script) {
        return new ByteArrayInputStream(script.getBytes(StandardCharsets.UTF_8));
    }

    /** Returns the statements of a dump, and the rows after each COPY. */
    static List<String> read(InputStream dump) throws IOException {
        DumpScript script = new DumpScript(ScriptText.exact(dump), List.of());
        List<String> parts = new ArrayList<>();
        for (Optional<DumpStatement> next = script.next(); next.isPresent(); next = script.next()) {
            parts.add(next.get().text());
            if (next.get().isCopyFromStdin()) {
                ByteArrayOutputStream rows = new ByteArrayOutputStream();
                script.copyRows(rows::write);
                parts.add(rows.toString(StandardCharsets.UTF_8));
            }
        }
        return parts;
    }

    /** Returns the whole message. */
    static String assertRefused(String cause, Executable reading) {
        String message = String.valueOf(assertThrows(BadDump.class, reading).getMessage());
        assertTrue(message.contains(cause), message);
        return message;
    }
}
