package io.spg99.compute.sibling;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import io.spg99.compute.sibling.SiblingAnswer.Sibling;
import io.spg99.compute.sibling.SiblingRequest.Kind;
import io.spg99.testrules.Seed;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Test;

class RequestCodecTest {

    private static Optional<SiblingRequest> read(String fields) {
        return RequestCodec.read(fields.getBytes(UTF_8), "id", "caller");
    }

    private static String text(Random random) {
        return random.ints(random.nextInt(12), 1, 0x500)
                .collect(StringBuilder::new, StringBuilder::appendCodePoint, StringBuilder::append)
                .toString();
    }

    @Test
    void givenAnyNamesAndOptions_whenARequestIsRead_thenTheyArriveUnchangedAndNoPrefixFailsTheReader() {
        Random random = Seed.random();
        for (int round = 0; round < 500; round++) {
            String database = text(random);
            Map<String, String> options = new HashMap<>();
            for (int i = random.nextInt(4); i > 0; i--) {
                options.put(text(random), text(random));
            }
            StringBuilder fields = new StringBuilder("create\0" + database + "\0");
            options.forEach((name, value) -> fields.append(name + "\0" + value + "\0"));

            assertEquals(
                    Optional.of(new SiblingRequest("id", "caller", Kind.CREATE, database, options)),
                    read(fields.toString()));
            read(fields.substring(0, random.nextInt(fields.length())))
                    .ifPresent(shorter -> assertEquals(database, shorter.database()));
        }
    }

    @Test
    void givenTheKindThatNamesATenant_whenASessionSendsIt_thenItIsNoRequest() {
        assertEquals(Optional.empty(), read("open\0postgres\0"));
        assertEquals(Optional.empty(), read("unknown\0app\0"));
    }

    @Test
    void givenIdsWithOneHashCode_whenTheyAreListed_thenTheirOidsDiffer() {
        List<Sibling> siblings = List.of(
                new Sibling("Aa", "one", Optional.empty(), false, true, false, 1, Optional.empty()),
                new Sibling("BB", "two", Optional.empty(), false, true, false, 2, Optional.empty()));

        String[] fields = new String(RequestCodec.write(SiblingAnswer.of(siblings), "caller"), UTF_8).split("\0", -1);

        assertEquals(List.of("one", "1", "two", "2"), List.of(fields[6], fields[7], fields[12], fields[13]));
        assertNotEquals(fields[5], fields[11]);
    }
}
