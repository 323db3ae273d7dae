package io.spg99.console;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class CsvTest {

    @Test
    void givenCellsThatLookLikeFormulas_whenExported_thenTextStaysTextAndNumbersStayNumbers(@TempDir Path directory)
            throws Exception {
        assumeTrue(ConsoleSourcesTest.isInstalled("node"), "needs Node to run the Console's JavaScript");
        Files.copy(ConsoleSourcesTest.SOURCES.resolve("csv/csv.js"), directory.resolve("csv.mjs"));
        Path program = Files.writeString(directory.resolve("export.mjs"), """
                import { csv } from './csv.mjs';
                process.stdout.write(csv({
                  fields: [{ name: '=text', dataTypeID: 25 }, { name: '-amount', dataTypeID: 1700 }],
                  rows: [['=1+1', '-19.90'], ['+1', '-1e+20'], ['-1', '-Infinity'], ['@SUM(A1)', 'NaN'],
                    ['\\t=1', null], ['\\r-1', '0'], [' =1', '1'], ['="a,b"', '2'], ['a;=1', '3'], ['a-b', '4'],
                    ['', '5']],
                }));
                """);
        Process node = new ProcessBuilder("node", program.toString())
                .redirectErrorStream(true)
                .start();
        String output = new String(node.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertEquals(0, node.waitFor(), output);
        assertEquals(
                List.of(
                        "'=text,'-amount",
                        "'=1+1,-19.90",
                        "'+1,-1e+20",
                        "'-1,'-Infinity",
                        "'@SUM(A1),NaN",
                        "\"'\t=1\",",
                        "\"'\r-1\",0",
                        "' =1,1",
                        "\"'=\"\"a,b\"\"\",2",
                        "\"a;=1\",3",
                        "a-b,4",
                        "\"\",5",
                        ""),
                List.of(output.split("\r\n", -1)));
    }
}
