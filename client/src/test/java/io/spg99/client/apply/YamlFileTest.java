package io.spg99.client.apply;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.testrules.Seed;
import java.io.StringReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

class YamlFileTest {

    private static final List<String> WORDS = List.of(
            "no No y ON null ~ true 1e3 0x1F 0o7 010 1_000 1:30 2027-01-01 .inf << = - ? : # &a *a ! % @ ` | > ' \" \\ { } [ ] , --- 10GB 5m a _ $"
                    .split(" "));

    private static final String CHARACTERS = " \t\n\r\0\u001b\u007f\u0085\u00a0\u2028\u202e\ufeff\ufffe\uffffяé";

    private static DesiredState parse(String file) {
        return DesiredState.parse(file.getBytes(StandardCharsets.UTF_8));
    }

    private static void assertRefused(String message, String file) {
        String refusal =
                String.valueOf(assertThrows(Failure.class, () -> parse(file)).getMessage());
        assertTrue(refusal.contains(message), refusal);
    }

    @Test
    void anOwnFieldWinsOverAMergedOneAndAnEarlierAliasOverALaterOne() {
        assertEquals(parse("""
                tenants:
                  shop:
                    databases:
                      ada: {from: base, size: L1, idle_timeout: 1m}
                      bob: {from: base, size: L3, idle_timeout: 1h}
                      eve: {from: base, size: L2, idle_timeout: 1m, replicas: 1}
                  other:
                    databases: [{name: joe, from: base, size: L2, idle_timeout: 1m, replicas: 1}]
                """), parse("""
                x-free: &free {from: base, size: L1, idle_timeout: &short 1m}
                x-plans:
                  - &large {size: L2, replicas: 1}
                  - &pro {<<: [*large, *free]}
                tenants:
                  shop:
                    databases:
                      ada: *free
                      bob: {size: L3, <<: *free, idle_timeout: 1h}
                      <<: {eve: *pro, ada: *pro}
                  other:
                    databases: [{<<: [{name: joe}, *pro], idle_timeout: *short}]
                """));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            x-a: 1\\nx-a: 2\\ntenants: []                          | line 2: 'x-a' is given twice, first in line 1
            x-a: &a {size: L1,\\n size: L2}\\ntenants: []          | line 2: 'size' is given twice
            x-a: &a {}\\ntenants: {<<: *a, <<: *a}                 | line 2: '<<' is given twice, first in line 2; write
            x-a: &a L1\\ntenants: {<<: *a}                         | line 2: << takes the alias of a map
            x-a: &a {}\\ntenants: {<<: [*a, [*a]]}                 | line 2: << takes the alias of a map
            x-a: &a {size: L9}\\ntenants: {t: {databases: {d: *a}}} | line 1: size must be
            \\ntenants: *none                                      | line 2: found undefined alias none
            tenants: &a\\n  t: {databases: *a}                     | line 2: the alias *a is within its own anchor
            x-a: &a\\n  <<: *a                                     | line 2: the alias *a is within its own anchor
            x-a: &a [&b [*a]]                                      | line 1: the alias *a is within its own anchor
            plans: &a {}\\ntenants: []                             | valid fields are tenants, grants, partial, x-NAME
            tenants: {t: {x-a: 1}}                                 | unknown field
            x-a: 1\\npartial: true                                 | field 'tenants' is missing
            tenants: []\\npartial:                                 | line 2: partial must be true or false
            """)
    void aMistakeIsRefusedWithItsLine(String file, String message) {
        assertRefused(message, file.replace("\\n", "\n"));
    }

    @ParameterizedTest
    @ValueSource(strings = {"[*a%1$d, *a%1$d]", "{<<: [*a%1$d, *a%1$d]}", "{x: *a%1$d, y: *a%1$d}"})
    void aFileThatDoublesInEachLineIsRefused(String value) {
        String lines = IntStream.range(0, 100)
                .mapToObj(i -> "x-%1$d: &a%1$d %2$s\n".formatted(i + 1, value.formatted(i)))
                .collect(Collectors.joining());
        assertRefused("more than 1,000,000 keys and values", "x-0: &a0 {k: v}\n" + lines + "tenants: *a100");
    }

    @Test
    void eachOtherWayToAHugeFileHasALimit() {
        String names = IntStream.range(0, 400).mapToObj(i -> "n" + i).collect(Collectors.joining(", "));
        assertRefused(
                "line 2: the file has more than 100,000 names",
                "x-all: &all {databases: [%s]}\ntenants: {%s: *all}".formatted(names, names.replace(",", ": *all,")));
        assertRefused("keys and values", "x-a: &a %s\nx-b: [%s]".formatted("a".repeat(64_000), "*a, ".repeat(1000)));
        assertRefused("line 2: a word or a comment is longer than 64 KiB", "tenants:\n#" + "a ".repeat(100_000));
        assertRefused("Nesting Depth", "x-a: " + "[".repeat(100_000));
        assertRefused("larger than 16 MiB", " ".repeat(YamlFile.MAX_BYTES + 1));
    }

    @Test
    void anyPrintedTextIsReadBackAsThatText() {
        Random random = Seed.random();
        for (int round = 0; round < 300; round++) {
            Json entry = Json.object();
            for (int field = 0; field < 8; field++) {
                entry.with(
                        text(random),
                        random.nextBoolean() ? Json.of(text(random)) : Json.list(List.of(Json.of(text(random)))));
            }
            Json file = Json.object().with("grants", Json.object().with(WORDS.get(round % WORDS.size()), entry));
            String yaml = YamlText.of(file);
            assertEquals(file, read(yaml), yaml);
            assertEquals(file, read(YamlText.asJson(file)), yaml);

            entry.with("\0".repeat(200), "a long key");
            assertEquals(file, read(YamlText.of(file)));
            assertEquals(file, tree(new Yaml().compose(new StringReader(YamlText.of(file)))), "for other tools");
        }
    }

    private static String text(Random random) {
        StringBuilder text = new StringBuilder();
        for (int parts = random.nextInt(4); parts > 0; parts--) {
            switch (random.nextInt(6)) {
                case 0 -> text.append(CHARACTERS.charAt(random.nextInt(CHARACTERS.length())));
                case 1 -> text.appendCodePoint(random.nextInt(Character.MIN_SURROGATE));
                case 2 -> text.appendCodePoint(random.nextInt(Character.MAX_SURROGATE + 1, Character.MAX_CODE_POINT));
                default -> text.append(WORDS.get(random.nextInt(WORDS.size())));
            }
        }
        return text.toString();
    }

    private static Json read(String file) {
        return tree(YamlFile.read(file.getBytes(StandardCharsets.UTF_8)).orElseThrow());
    }

    private static Json tree(Node node) {
        if (node instanceof MappingNode map) {
            Json object = Json.object();
            map.getValue().forEach(pair -> object.with(tree(pair.getKeyNode()).text(), tree(pair.getValueNode())));
            return object;
        }
        if (node instanceof SequenceNode list) {
            return Json.list(list.getValue().stream().map(YamlFileTest::tree).toList());
        }
        assertEquals(Tag.STR, node.getTag(), YamlFile.text(node));
        return Json.of(YamlFile.text(node));
    }
}
