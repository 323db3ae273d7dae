package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;

class CsvExportTest {

    @Test
    void theConsoleShowsValuesUnderTheSettingsOfAnExport() throws IOException {
        Pattern setting = Pattern.compile("SET LOCAL (\\w+) = (\\w+)");
        String settings = CsvExport.work(SqlStatement.around("TABLE item")).turns().stream()
                .flatMap(List::stream)
                .flatMap(statement -> setting.matcher(statement.text()).results())
                .map(found -> found.group(1) + ": '" + found.group(2) + "'")
                .collect(Collectors.joining(", ", "const EXACT = { ", " };"));
        try (InputStream script =
                Objects.requireNonNull(CsvExport.class.getResourceAsStream("/io/spg99/console/data/exact-text.js"))) {
            assertTrue(
                    new String(script.readAllBytes(), StandardCharsets.UTF_8).contains(settings),
                    "exact-text.js must have " + settings);
        }
    }
}
