package io.spg99.server.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.Config;
import io.spg99.base.input.UserError;
import io.spg99.control.openid.ProviderSettings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The providers in a file of settings. Reading them sends no request. */
class ProviderSettingsFileTest {

    @TempDir
    private Path directory;

    private Path file(String text) throws IOException {
        Path file = directory.resolve("spg99.conf");
        return Files.writeString(
                file,
                text.replace("ISSUER", "issuer = \"https://id.example.com\"").replace("FILE", "\"" + file + "\""));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            a { client-id = c }                                      | a.issuer must be the provider's https URL
            a { issuer = "http://id.example.com", client-id = c }    | http works only on loopback
            a { issuer = "http://127.0.0.1.example.com", client-id = c } | http works only on loopback
            a { issuer = id.example.com, client-id = c }             | https URL
            a { ISSUER }                                             | either client-id, for people, or audience
            a { ISSUER, client-id = c, audience = d }                | add two providers
            a { ISSUER, client-id = c }, b { ISSUER, audience = c }  | b.audience must not be a client-id
            a { ISSUER, client-id = c, client-secret = planted }     | unknown setting client-secret
            a { ISSUER, client-id = c, client-secret-file = planted } | must name a file that this user can read
            a { ISSUER, client-id = c, ca-file = FILE }              | certificates in PEM
            a { ISSUER, client-id = [c] }                            | must be one value
            a { ISSUER, audience = d, scopes = groups }              | applies only to a provider with client-id
            a { ISSUER, audience = d, identifying-claims = [] }      | at least one claim
            a { issuer = "https://gitlab.com", audience = d, identifying-claims = [ref] } | all its customers share
            ISSUER                                                   | must be a block
            "a b" { ISSUER, audience = d }                           | invalid name
            """)
    void aMistakeIsRefusedWithItsCause(String providers, String cause) throws IOException {
        Path file = file("spg99.sign-in.providers { " + providers + " }");

        String message = String.valueOf(
                assertThrows(UserError.class, () -> SettingsFile.read(file)).getMessage());

        assertTrue(message.contains(cause), message);
        assertFalse(message.contains("planted"), message);
    }

    @Test
    void onlyAControlNodeNeedsTheFilesOfAProvider() throws IOException {
        String text = """
                spg99.node.roles = [%s]
                spg99.sign-in.providers.company { ISSUER, client-id = c, client-secret-file = missing, scopes = "email groups" }
                """;

        Config settings = SettingsFile.readNode(file(text.formatted("compute")));

        assertEquals(
                List.of("openid", "email", "groups"),
                ProviderSettings.all(settings).getFirst().scopes());
        Path control = file(text.formatted("compute, control"));
        assertThrows(UserError.class, () -> SettingsFile.readNode(control));
    }
}
