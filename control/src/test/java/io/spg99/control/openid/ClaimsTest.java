package io.spg99.control.openid;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.nimbusds.jose.util.JSONObjectUtils;
import com.typesafe.config.ConfigFactory;
import io.spg99.catalog.access.Person;
import io.spg99.settings.IdentifyingClaims;
import java.text.ParseException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ClaimsTest {

    private static final IdentifyingClaims USUAL = Issuers.ofUnknown(true);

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
                matches,
                new Claims(json(token)).mismatch(Map.of(name, value), USUAL).isEmpty());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            token.actions.githubusercontent.com | audience  | repository_owner_id | 65                            | true
            token.actions.githubusercontent.com | audience  | sub                 | repo:shop/app:pull_request    | true
            token.actions.githubusercontent.com | audience  | sub                 | repo:shop@65/app@74:ref:main  | true
            token.actions.githubusercontent.com | audience  | sub                 | environment:repo:shop         | false
            token.actions.githubusercontent.com | audience  | actor_id            | 12                            | false
            token.actions.githubusercontent.com | audience  | a_claim_of_tomorrow | shop                          | false
            gitlab.com                          | audience  | namespace_id        | 72                            | true
            gitlab.com                          | audience  | sub                 | project_path:shop/app:ref:a   | true
            gitlab.com                          | audience  | ci_config_ref_uri   | gitlab.com/shop/ci//a.yml@b   | false
            gitlab.com                          | audience  | groups_direct       | shop                          | false
            gitlab.com                          | client-id | groups_direct       | shop                          | true
            accounts.google.com                 | client-id | hd                  | example.com                   | true
            accounts.google.com                 | client-id | family_name         | Shop                          | false
            ci.example.com                      | audience  | kubernetes.io.namespace | shop                      | true
            ci.example.com                      | audience  | kubernetes.io.serviceaccount.name | default         | false
            ci.example.com                      | audience  | pipeline_slug       | deploy                        | false
            id.example.com                      | client-id | resource_access.spg99.roles | dba                   | true
            id.example.com                      | client-id | client_id           | spg99                         | false
            id.example.com                      | identifying-claims = [org], audience | org | shop               | true
            id.example.com                      | identifying-claims = [org], audience | groups | shop            | false
            """)
    void onlyAListedClaimNamesAnOwner(String host, String setting, String name, String value, boolean names) {
        String text = "%s.p { issuer = \"https://%s\", %s = a }".formatted(ProviderSettings.PATH, host, setting);
        ProviderSettings provider =
                ProviderSettings.all(ConfigFactory.parseString(text)).getFirst();

        assertEquals(names, provider.identifying().anyIn(Map.of(name, value, "ref", "main")));
    }

    @Test
    void allClaimsOfAGrantMustMatch() throws ParseException {
        assertEquals(
                Optional.of("b"),
                new Claims(json("'a': '1', 'b': '3'"))
                        .mismatch(Map.of("a", "1", "b", "2"), USUAL)
                        .map(Claims.Mismatch::claim));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'email': 'a@example.com'                          | 'email': 'a@example.com', 'email_verified': true | true
            'email': 'a@example.com', 'email_verified': true  | 'email': 'b@example.com'                         | true
            'email': 'a@example.com'                          | 'email': 'b@example.com', 'email_verified': true | false
            'email': 'a@example.com', 'xms_edov': true        | 'email': 'a@example.com'                         | true
            'email': 'a@example.com', 'xms_edov': '1'         | 'email': 'a@example.com'                         | true
            'email': 'a@example.com', 'xms_edov': false       | 'email': 'a@example.com'                         | false
            'xms_edov': true                                  | 'email': 'a@example.com'                         | false
            'email': 'a@example.com'                          | 'email_verified': true                           | false
            'email_verified': true                            | 'email': 'a@example.com'                         | false
            'email': 'a@example.com', 'email_verified': false | 'email': 'a@example.com', 'email_verified': true | false
            """)
    void anAddressCountsOnlyIfItsOwnSourceHasVerifiedIt(String token, String userInfo, boolean matches)
            throws ParseException {
        Claims merged = new Claims(json(token)).with(json(userInfo));
        assertEquals(
                matches,
                merged.mismatch(Map.of("email", "a@example.com"), USUAL).isEmpty());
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
                Optional.empty(),
                USUAL);
        assertEquals(
                new Person("https://id.example.com", "s", name, Optional.ofNullable(run)),
                new Claims(json(token)).person(provider));
    }
}
