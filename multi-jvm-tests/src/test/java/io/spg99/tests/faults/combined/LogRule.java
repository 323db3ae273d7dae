package io.spg99.tests.faults.combined;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Finds the warnings and errors in the nodes' logs for which the steps have given no cause. */
final class LogRule {

    private static final Pattern WARNING = Pattern.compile("^\\S+ (WARN|ERROR) ");

    private static final Pattern EXPECTED = Pattern.compile(String.join(
            "|",
            // Other tests take the processor at the same time.
            "heartbeat interval is growing too large|Scheduled sending of heartbeat was delayed",
            // Health may report the start of the second group some seconds after its end.
            "problem: Safekeeper g2-sk. (waits:|is unreachable|on \\S+ is copying databases)"));

    private final Map<Path, Long> positions = new HashMap<>();

    /** Begins at the present end of the logs, because health rightly warns while the second group is incomplete. */
    LogRule(List<Path> logs) throws IOException {
        for (Path log : logs) {
            positions.put(log, Files.size(log));
        }
    }

    /** Returns the unexpected lines since the last call. */
    List<String> unexpected() throws IOException {
        List<String> lines = new ArrayList<>();
        for (Map.Entry<Path, Long> log : positions.entrySet()) {
            // A log that has become shorter was rotated.
            long from = Files.size(log.getKey()) < log.getValue() ? 0 : log.getValue();
            try (InputStream in = Files.newInputStream(log.getKey())) {
                in.skipNBytes(from);
                String text = new String(in.readAllBytes(), StandardCharsets.ISO_8859_1);
                String whole = text.substring(0, text.lastIndexOf('\n') + 1);
                log.setValue(from + whole.length());
                whole.lines()
                        .filter(WARNING.asPredicate())
                        .filter(EXPECTED.asPredicate().negate())
                        .forEach(lines::add);
            }
        }
        return lines;
    }
}
