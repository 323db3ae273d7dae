package io.spg99.lifecycle.sql;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.typesafe.config.ConfigFactory;
import io.spg99.gateway.wire.ClientMessages;
import io.spg99.storage.share.Shares.Holder;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.apache.pekko.util.ByteString;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class TunnelLoginTest {
    private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    @Test
    void givenNoRoomForTheNamedDatabase_thenTheClientGets53300() {
        List<Holder> asked = new CopyOnWriteArrayList<>();
        Flow<ByteString, ByteString, ?> gateway = Flow.fromSinkAndSource(Sink.ignore(), Source.never());
        ByteString startup = GatewayConnector.bytes(
                out -> ClientMessages.startup(out, Map.of("user", "reader.tnt_loud", "database", "shop")));

        String answer = Source.single(startup)
                .concat(Source.never())
                .via(TunnelLogin.flow(gateway, Map.of(), holder -> !asked.add(holder)))
                .runWith(Sink.head(), kit.system())
                .toCompletableFuture()
                .join()
                .utf8String();

        assertTrue(answer.contains("C53300"), answer);
        assertEquals(List.of(new Holder("tnt_loud", "shop")), asked);
    }
}
