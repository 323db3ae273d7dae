package io.spg99.control.sql.runner;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.base.share.Shares.Holder;
import io.spg99.gateway.login.ScramExchange;
import io.spg99.pgwire.ClientMessages;
import io.spg99.pgwire.Protocol;
import io.spg99.pgwire.ServerMessages;
import io.spg99.pgwire.SqlError;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

class TunnelLoginTest {
    @AutoClose("shutdownTestKit")
    private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));

    @Test
    void givenNoRoomForTheNamedDatabase_thenTheClientGets53300() {
        List<Holder> asked = new CopyOnWriteArrayList<>();
        Flow<ByteString, ByteString, ?> gateway = Flow.fromSinkAndSource(Sink.ignore(), Source.never());
        ByteString startup = GatewayConnector.bytes(
                out -> ClientMessages.startup(out, Map.of("user", "reader.tnt_loud", "database", "shop")));

        String answer = Source.single(startup)
                .concat(Source.never())
                .via(TunnelLogin.flow(gateway, Map.of(), holder -> !asked.add(holder), new WrongPasswords(1)))
                .runWith(Sink.head(), kit.system())
                .toCompletableFuture()
                .join()
                .utf8String();

        assertTrue(answer.contains("C53300"), answer);
        assertEquals(List.of(new Holder("tnt_loud", "shop")), asked);
    }

    @Test
    void givenARefusedPasswordWhosePlacesAreTaken_thenOnlyClientsWithItAreRefusedAtOnce() {
        WrongPasswords wrong = new WrongPasswords(1);
        assertTrue(answerTo("old", wrong).contains("C28P01"));
        SqlLogin old = new SqlLogin("tnt_only", "old", "shop", Map.of());
        WrongPasswords.Attempt waiting = wrong.attempt(old).orElseThrow();

        assertTrue(answerTo("old", wrong).contains("was wrong at its last check"));
        assertTrue(answerTo("another", wrong).contains("C28P01"));

        waiting.close();
        assertTrue(answerTo("old", wrong).contains("C28P01"));
        Awaitility.await("its place to be free").until(() -> wrong.attempt(old).isPresent());
    }

    /** The Gateway's side asks for SCRAM, and refuses every password. */
    private String answerTo(String password, WrongPasswords wrong) {
        Flow<ByteString, ByteString, ?> gateway = Flow.of(ByteString.class)
                .map(heard -> GatewayConnector.bytes(out -> {
                    if (heard.apply(0) == Protocol.PASSWORD) {
                        ServerMessages.fatal(out, new SqlError("28P01", "wrong password"));
                    } else {
                        ServerMessages.authenticationSasl(out, ScramExchange.mechanisms(true));
                    }
                }));
        ByteString login = GatewayConnector.bytes(out -> {
            ClientMessages.startup(out, Map.of("user", "tnt_only", "database", "shop"));
            ClientMessages.password(out, password);
        });
        return Source.single(login)
                .concat(Source.never())
                .via(TunnelLogin.flow(gateway, Map.of(), holder -> true, wrong))
                .runFold(ByteString.emptyByteString(), ByteString::concat, kit.system())
                .toCompletableFuture()
                .join()
                .utf8String();
    }
}
