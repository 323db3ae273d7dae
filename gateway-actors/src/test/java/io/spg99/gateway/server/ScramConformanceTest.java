package io.spg99.gateway.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.ByteArrayOutputStream;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The Gateway and a stock server answer each form of a SCRAM exchange in the same way. */
@ExtendWith(SharedPostgres.class)
class ScramConformanceTest {

    private static final Pattern SQL_STATE = Pattern.compile("\nC(\\w{5})\n");

    private static GatewayPostgres postgres;
    private static GatewayFixture gateway;
    private static GatewayServer optionalTls;

    /** @param binding what the last message repeats; a final + stands for the hash of the server's certificate */
    private record Exchange(String mechanism, String header, String bare, String binding, String rest) {}

    @BeforeAll
    static void start(GatewayPostgres shared) throws Exception {
        postgres = shared;
        postgres.admin(
                "CREATE ROLE %s LOGIN PASSWORD '%s'".formatted(GatewayPostgres.WITH_PASSWORD, GatewayFixture.PASSWORD));
        gateway = new GatewayFixture(postgres, "");
        optionalTls = gateway.start(GatewayFixture.settings(postgres, "").withPlaintext());
    }

    @AfterAll
    static void stop() throws Exception {
        optionalTls.stop(Duration.ofSeconds(3)).toCompletableFuture().join();
        gateway.stop();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # mechanism        | header                   | bare           | binding                   | rest       | plain | TLS
            SCRAM-SHA-256      | n,,                      | n=,r=a         | n,,                       | %s         | ok    | ok
            SCRAM-SHA-256      | y,,                      | n=,r=a         | y,,                       | %s         | ok    | 28000
            SCRAM-SHA-256      | p=tls-server-end-point,, | n=,r=a         | p=tls-server-end-point,,+ | %s         | 08P01 | 08P01
            SCRAM-SHA-256      | p=tls-unique,,           | n=,r=a         | p=tls-unique,,            | %s         | 08P01 | 08P01
            SCRAM-SHA-256      | x,,                      | n=,r=a         | x,,                       | %s         | 08P01 | 08P01
            SCRAM-SHA-256-PLUS | n,,                      | n=,r=a         | n,,                       | %s         | 08P01 | 08P01
            SCRAM-SHA-256-PLUS | y,,                      | n=,r=a         | y,,                       | %s         | 08P01 | 08P01
            SCRAM-SHA-256-PLUS | p=tls-server-end-point,, | n=,r=a         | p=tls-server-end-point,,+ | %s         | 08P01 | ok
            SCRAM-SHA-256-PLUS | p=tls-unique,,           | n=,r=a         | p=tls-unique,,+           | %s         | 08P01 | 08P01
            SCRAM-SHA-1        | n,,                      | n=,r=a         | n,,                       | %s         | 08P01 | 08P01
            # The last message does not repeat the header of the first.
            SCRAM-SHA-256      | n,,                      | n=,r=a         | y,,                       | %s         | 08P01 | 08P01
            SCRAM-SHA-256      | y,,                      | n=,r=a         | n,,                       | %s         | 08P01 | 28000
            SCRAM-SHA-256-PLUS | p=tls-server-end-point,, | n=,r=a         | p=tls-server-end-point,,  | %s         | 08P01 | 28000
            SCRAM-SHA-256-PLUS | p=tls-server-end-point,, | n=,r=a         | n,,                       | %s         | 08P01 | 28000
            # These have identities, extensions and a wrong nonce.
            SCRAM-SHA-256      | n,a=other,               | n=,r=a         | n,a=other,                | %s         | 0A000 | 0A000
            SCRAM-SHA-256      | n,b,                     | n=,r=a         | n,b,                      | %s         | 08P01 | 08P01
            SCRAM-SHA-256      | y,,                      | n=*,r=a        | y,,                       | %s         | ok    | 28000
            SCRAM-SHA-256      | n,,                      | m=must,n=,r=a  | n,,                       | %s         | 0A000 | 0A000
            SCRAM-SHA-256      | n,,                      | n=,r=a,x=1,y=2 | n,,                       | %s,x=1     | ok    | ok
            SCRAM-SHA-256      | n,,                      | n=,r=a,junk    | n,,                       | %s         | 08P01 | 08P01
            SCRAM-SHA-256      | n,,                      | n=,r=a         | n,,                       | %s,junk    | 08P01 | 08P01
            SCRAM-SHA-256      | n,,                      | n=,r=a         | n,,                       | %s,p=early | 08P01 | 08P01
            SCRAM-SHA-256      | n,,                      | n=,r=a         | n,,                       | r=a        | 08P01 | 08P01
            """)
    void givenAnExchange_thenBothEndItInTheSameWay(
            String mechanism, String header, String bare, String binding, String rest, String plain, String tls)
            throws Exception {
        Exchange exchange = new Exchange(mechanism, header, bare, binding, rest);

        assertEquals(plain, outcome(postgres.port(), GatewayPostgres.WITH_PASSWORD, false, exchange), "stock");
        assertEquals(tls, outcome(postgres.port(), GatewayPostgres.WITH_PASSWORD, true, exchange), "stock with TLS");
        assertEquals(plain, outcome(optionalTls.port(), GatewayPostgres.USER, false, exchange), "Gateway");
        assertEquals(tls, outcome(optionalTls.port(), GatewayPostgres.USER, true, exchange), "Gateway with TLS");
    }

    private static String outcome(int port, String user, boolean tls, Exchange exchange) throws Exception {
        try (RawClient client = new RawClient(port)) {
            if (tls) {
                client.sslRequest().answer();
                client.startTls();
            }
            client.startup(3 << 16, Map.of("user", user, "database", GatewayPostgres.DATABASE));
            assertEquals(tls, client.message().contains("SCRAM-SHA-256-PLUS"));
            client.sendSasl(exchange.mechanism() + "\0", exchange.header() + exchange.bare());
            String answer = client.message();
            if (answer.startsWith("R")) {
                String last = "c=" + binding(client, tls, exchange.binding()) + "," + exchange.rest();
                client.sendProof(GatewayFixture.PASSWORD, exchange.bare(), answer.substring(5), last);
                answer = client.message();
            }
            Matcher state = SQL_STATE.matcher(answer);
            return state.find() ? state.group(1) : answer.startsWith("v=", 5) ? "ok" : answer;
        }
    }

    private static String binding(RawClient client, boolean tls, String text) throws Exception {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.write(text.replace("+", "").getBytes(StandardCharsets.US_ASCII));
        if (tls && text.endsWith("+")) {
            bytes.write(MessageDigest.getInstance("SHA-256")
                    .digest(client.tlsSession().getPeerCertificates()[0].getEncoded()));
        }
        return Base64.getEncoder().encodeToString(bytes.toByteArray());
    }
}
