package io.spg99.control.sql.runner;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * Limits of SQL over HTTP.
 *
 * @param maxRequestBytes   of one request's body
 * @param maxAnswerBytes    of one answer
 * @param maxMemoryBytes    of all requests and answers that are under way
 * @param timeLimit         from a request to its answer, the database's waking included
 * @param maxRunning        requests at once
 * @param maxRunningPerUser of these, with the same user of PostgreSQL
 * @param maxTunnels        WebSockets at once
 */
public record SqlSettings(
        long maxRequestBytes,
        long maxAnswerBytes,
        long maxMemoryBytes,
        Duration timeLimit,
        int maxRunning,
        int maxRunningPerUser,
        int maxTunnels) {

    /** Reads {@code spg99.lifecycle.sql}. */
    public static SqlSettings from(Config root) {
        Config config = root.getConfig("spg99.lifecycle.sql");
        return new SqlSettings(
                config.getBytes("max-request"),
                config.getBytes("max-answer"),
                config.getBytes("max-memory"),
                config.getDuration("time-limit"),
                config.getInt("max-running"),
                config.getInt("max-running-per-user"),
                config.getInt("max-websockets"));
    }
}
