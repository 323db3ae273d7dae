package io.spg99.lifecycle.http;

import static org.junit.jupiter.api.Assertions.assertEquals;

import com.typesafe.config.ConfigFactory;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.apache.pekko.NotUsed;
import org.apache.pekko.actor.testkit.typed.javadsl.ActorTestKit;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.stream.javadsl.Flow;
import org.apache.pekko.stream.javadsl.Sink;
import org.apache.pekko.stream.javadsl.Source;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ConnectionLimitTest {

    private final ActorTestKit kit = ActorTestKit.create(ConfigFactory.parseString("pekko.actor.provider = local"));
    private final ConnectionLimit limit = new ConnectionLimit(1);

    @AfterEach
    void stop() {
        kit.shutdownTestKit();
    }

    private Flow<HttpRequest, HttpResponse, NotUsed> connect() {
        return limit.admit(Flow.of(HttpRequest.class).map(request -> HttpResponse.create()));
    }

    private HttpResponse ask() {
        return Source.single(HttpRequest.create())
                .via(connect())
                .runWith(Sink.head(), kit.system())
                .toCompletableFuture()
                .join();
    }

    @Test
    void givenTheMostConnections_whenAnotherAsks_thenItGets429UntilOneEnds() {
        CompletableFuture<Optional<HttpRequest>> idle =
                Source.<HttpRequest>maybe().via(connect()).to(Sink.ignore()).run(kit.system());

        HttpResponse refusal = ask();
        assertEquals(429, refusal.status().intValue());
        assertEquals("close", refusal.getHeader("Connection").orElseThrow().value());

        idle.complete(Optional.empty());
        kit.createTestProbe().awaitAssert(() -> {
            assertEquals(200, ask().status().intValue());
            return true;
        });
    }
}
