package io.spg99.control.http;

import io.spg99.control.sql.runner.SqlSettings;
import java.time.Duration;
import org.apache.pekko.actor.typed.ActorSystem;
import org.apache.pekko.http.javadsl.model.HttpRequest;
import org.apache.pekko.http.javadsl.model.headers.TimeoutAccess;
import scala.jdk.javaapi.DurationConverters;

/** A request for SQL may take longer than the other requests of the API. */
public record SqlTimeouts(SqlSettings settings) {

    /** A silent WebSocket gets a ping after this time, which is less than servers and proxies wait. */
    static final Duration KEEP_ALIVE = Duration.ofSeconds(30);

    /** This time beyond the limit is enough to learn what became of a cancelled statement, and to store the answer. */
    private static final Duration LATER = Duration.ofSeconds(30);

    /**
     * Returns how long a connection may be silent before it is closed. It must stay open while its client waits for a
     * long query.
     */
    static Duration longestSilence(ActorSystem<?> system) {
        return SqlSettings.from(system.settings().config()).timeLimit().plus(LATER.multipliedBy(2));
    }

    public Duration longestAnswer() {
        return settings.timeLimit().plus(LATER);
    }

    /** Gives the request the time limit of SQL instead of the API's, and returns how long its answer can take. */
    public Duration extend(HttpRequest http) {
        Duration longest = longestAnswer();
        http.getHeader(TimeoutAccess.class)
                .ifPresent(header -> header.timeoutAccess()
                        .update(
                                DurationConverters.toScala(longest),
                                late -> Responses.outcomeUnknown("the request was not answered in time")));
        return longest;
    }
}
