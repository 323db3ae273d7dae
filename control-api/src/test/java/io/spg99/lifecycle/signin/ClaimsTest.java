package io.spg99.lifecycle.signin;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.nimbusds.jose.util.JSONObjectUtils;
import io.spg99.lifecycle.catalog.Person;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimsTest {

    private static Map<String, Object> json(String fields) throws ParseException {
        return JSONObjectUtils.parse(("{'sub': 's', " + fields + "}").replace('\'', '"'));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'groups': ['a', 'shop']                               | groups             | shop          | true
            'groups': 'shop'                                      | groups             | shop          | true
            'groups': ['shop-admins', 'Shop', ['shop'], null]     | groups             | shop          | false
            'groups': 'shop admins'                               | groups             | shop          | false
            'groups': null                                        | groups             | null          | false
            'groups': {}                                          | groups             | {}            | false
            'other': 'shop'                                       | groups             | shop          | false
            'id': 4711                                            | id                 | 4711          | true
            'id': 9007199254740993                                | id                 | 9007199254740992 | false
            'protected': true                                     | protected          | true          | true
            'realm_access': {'roles': ['dba']}                    | realm_access.roles | dba           | true
            'kubernetes.io': {'namespace': 'ci'}                  | kubernetes.io.namespace | ci       | true
            'https://example.com/team': 'shop'                    | https://example.com/team | shop    | true
            'email': 'a@example.com', 'email_verified': true      | email              | a@example.com | true
            'email': 'a@example.com', 'email_verified': 'true'    | email              | a@example.com | true
            'email': 'A@Example.com', 'email_verified': true      | email              | a@example.COM | true
            'email': '\\u212a@example.com', 'email_verified': true | email             | k@example.com | false
            'email': 'a@example.com', 'email_verified': false     | email              | a@example.com | false
            'email': 'a@example.com'                              | email              | a@example.com | false
            """)
    void aClaimMatchesIfItIsEqualOrInTheList(String token, String name, String value, boolean matches)
            throws ParseException {
        assertEquals(
                matches, new Claims(json(token)).mismatch(Map.of(name, value)).isEmpty());
    }

    @Test
    void allClaimsOfAGrantMustMatch() throws ParseException {
        assertEquals(Optional.of("b"), new Claims(json("'a': '1', 'b': '3'")).mismatch(Map.of("a", "1", "b", "2")));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'email': 'a@example.com'                          | 'email': 'a@example.com', 'email_verified': true | true
            'email': 'a@example.com', 'email_verified': true  | 'email': 'b@example.com'                         | true
            'email': 'a@example.com'                          | 'email': 'b@example.com', 'email_verified': true | false
            'email': 'a@example.com'                          | 'email_verified': true                           | false
            'email_verified': true                            | 'email': 'a@example.com'                         | false
            'email': 'a@example.com', 'email_verified': false | 'email': 'a@example.com', 'email_verified': true | false
            """)
    void anAddressCountsOnlyIfItsOwnSourceHasVerifiedIt(String token, String userInfo, boolean matches)
            throws ParseException {
        Claims merged = new Claims(json(token)).with(json(userInfo));
        assertEquals(matches, merged.mismatch(Map.of("email", "a@example.com")).isEmpty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            true  | 'email': 'a@example.com', 'email_verified': true                | a@example.com   |
            true  | 'email': 'a@example.com', 'preferred_username': 'b@example.com' | p:b@example.com |
            true  | 'email': 'p:b@example.com', 'email_verified': true              | p:s             |
            true  | 'preferred_username': 'a\\u001b[2J\\nb', 'run_id': '7'            | p:a?[2J?b       |
            false | 'preferred_username': 'b', 'run_id': '7'                        | p:s             | 7
            false | 'job_id': 8                                                     | p:s             | 8
            false | 'kubernetes.io': {'pod': {'name': 'test-0'}}                    | p:s             | test-0
            """)
    void onlyAVerifiedAddressIsANameWithoutTheProviders(boolean people, String token, String name, String run)
            throws ParseException {
        ProviderSettings provider = new ProviderSettings(
                "p",
                "https://id.example.com",
                people,
                "a",
                Optional.empty(),
                List.of(),
                Optional.empty(),
                Optional.empty());
        assertEquals(
                new Person("https://id.example.com", "s", name, Optional.ofNullable(run)),
                new Claims(json(token)).person(provider));
    }
}
