package io.spg99.gateway.login;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressInclusionTest {

    private static AddressRanges ranges(String text) {
        return AddressRanges.parse(text.equals("any") ? List.of() : List.of(text.split(" ", -1)));
    }

    @ParameterizedTest
    @CsvSource({
        "any, any, true",
        "any, 10.0.0.1, true",
        "0.0.0.0/0 ::/0, any, false",
        "10.0.0.0/8, 10.1.0.0/16 10.2.3.4, true",
        "10.0.0.0/8, 10.1.0.0/16 11.0.0.1, false",
        "10.0.0.0/16, 10.0.0.0/8, false",
        "10.0.0.0/8, ::ffff:10.0.0.1, true",
        "::/0, 10.0.0.1, false",
        "::/0, 2001:db8::1, true",
        "0.0.0.0/0, 2001:db8::1, false"
    })
    void givenTwoLists_whenTheyAreCompared_thenOneAllowsTheOtherOnlyIfItAllowsEachOfItsClients(
            String wider, String narrower, boolean expected) {
        assertEquals(expected, ranges(wider).allowsAllOf(ranges(narrower)));
    }
}
