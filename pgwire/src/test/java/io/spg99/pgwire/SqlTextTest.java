package io.spg99.pgwire;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.spg99.base.text.Quoting;
import io.spg99.testrules.Seed;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The client's {@code ScriptReaderTest} checks the same splitter on a stream of bytes. */
class SqlTextTest {

    private static final String[] TRAPS =
            ";|'|\"|\\|$|$$|$a$|$ab|--|/*|*/|(|)|\n|\r| |E|1|é|😀|CREATE FUNCTION f | BEGIN ATOMIC | END ".split("\\|");

    private final Random random = Seed.random();

    @Test
    void anyScriptIsSplitIntoTheStatementsThatItWasMadeOf() {
        for (int round = 0; round < 1000; round++) {
            List<String> statements =
                    Stream.generate(this::statement).limit(random.nextInt(5)).toList();
            String script = String.join(pick(";", ";;\n", ";\u3000", "; -- ;\r", ";/* /* ; */ ; */"), statements);

            assertEquals(statements, split(script), script);
        }
    }

    @Test
    void eachPartOfAnyTextIsAtItsOffset_andIsOneStatement() {
        for (int round = 0; round < 3000; round++) {
            String text = traps() + traps() + traps();
            for (SqlText.Part part : SqlText.split(text, Integer.MAX_VALUE)) {
                assertTrue(text.startsWith(part.sql(), text.offsetByCodePoints(0, part.offset())), text);
                assertEquals(List.of(part.sql()), split(part.sql()), text);
            }
        }
    }

    @Test
    void aQuotedValueIsOneToken() {
        for (int round = 0; round < 1000; round++) {
            String value = value();

            assertEquals(List.of("SELECT", value, "x"), SqlText.firstTokens("; SELECT " + value + " /**/ x y", 3));
        }
    }

    private static List<String> split(String text) {
        return SqlText.split(text, Integer.MAX_VALUE).stream()
                .map(SqlText.Part::sql)
                .toList();
    }

    private String statement() {
        return pick(
                "SELECT " + value(),
                "SELECT begin atomic FROM " + value(),
                "CREATE RULE r AS ON INSERT TO t DO (SELECT %s; SELECT 2)".formatted(value()),
                "CREATE FUNCTION begin() RETURNS int RETURN " + value(),
                "create procedure p() begin atomic end",
                "CREATE OR REPLACE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT t.end, %s end; SELECT t.case; END"
                        .formatted(value()),
                "BEGIN",
                "END");
    }

    private String value() {
        return pick(
                Quoting.literal(traps()),
                Quoting.identifier(traps()),
                "'" + traps().replace("'", "''") + "'",
                "$é1$" + traps() + "$é1$");
    }

    private String traps() {
        return Stream.generate(() -> pick(TRAPS)).limit(random.nextInt(6)).collect(Collectors.joining());
    }

    private String pick(String... choices) {
        return choices[random.nextInt(choices.length)];
    }
}
