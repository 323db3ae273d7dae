package io.spg99.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The choice of a proxy, which sends no request. */
class HttpsProxyTest {

    private static final URI PROVIDER = URI.create("https://id.example.com");

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://id.example.com      | ''                          | true
            https://id.example.com      | other.org, Example.com      | false
            https://id.example.com      | .example.com                | false
            https://id.example.com      | *.example.com               | false
            https://id.example.com      | *                           | false
            https://id.badexample.com   | example.com,,10.0.0.0/8     | true
            https://id.example.com      | example.com:443             | false
            https://id.example.com:8443 | example.com:443             | true
            https://10.1.2.3            | 10.0.0.0/8                  | false
            https://10.1.2.3:6443       | 10.1.2.3                    | false
            https://10.1.2.3            | 10.1.3.0/24 2.3 ::/0 a/b 1/ | true
            https://[fd00::1]           | fd00::/8                    | false
            https://localhost:8443      | ''                          | false
            https://[::1]               | ''                          | false
            http://id.example.com       | ''                          | false
            """)
    void theExceptionsAreDomainsAddressesAndRanges(String url, String exceptions, boolean isUsed) throws IOException {
        Map<String, String> variables = Map.of("HTTPS_PROXY", "proxy:3128", "no_proxy", exceptions);

        assertEquals(isUsed, HttpsProxy.of(URI.create(url), variables).isPresent());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            http://proxy.example.com:3128/     | proxy.example.com 3128
            web_proxy                          | web_proxy 80
            http://[fd00::1]:8080              | [fd00::1] 8080
            http://corp%5Cci:a+b%40c:d@proxy:1 | proxy 1 corp\\ci a+b@c:d
            """)
    void theVariableHasAHostAndMayHaveAPortAndALogin(String value, String parts) throws IOException {
        HttpsProxy proxy = HttpsProxy.of(PROVIDER, Map.of("https_proxy", value, "HTTPS_PROXY", "other"))
                .orElseThrow();

        assertEquals(
                parts,
                proxy.address().getHostString() + " " + proxy.address().getPort()
                        + proxy.login()
                                .map(login -> " " + login.getUserName() + " " + new String(login.getPassword()))
                                .orElse(""));
    }

    @ParameterizedTest
    @ValueSource(strings = {"socks5://a:planted@b:1", "https://a:planted@b", "a:planted%@b", "a:planted@b:99999"})
    void aMalformedVariableIsRefusedWithoutItsPassword(String value) {
        IOException failure =
                assertThrows(IOException.class, () -> HttpsProxy.of(PROVIDER, Map.of("HTTPS_PROXY", value)));

        assertFalse(failure.toString().contains("planted") || failure.getCause() != null, failure::toString);
    }
}
