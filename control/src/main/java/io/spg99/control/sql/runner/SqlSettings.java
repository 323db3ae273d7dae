package io.spg99.control.sql.runner;

import com.typesafe.config.Config;
import java.time.Duration;

/**
 * The limits of SQL over HTTP.
 *
 * @param maxRequestBytes the size of one request's body
 * @param maxAnswerBytes the size of one answer
 * @param maxMemoryBytes the memory of all running requests and their answers
 * @param timeLimit the time from a request to its answer, including a wake of the database
 * @param maxRunning the number of requests at once
 * @param maxRunningPerUser how many of these may have the same PostgreSQL user
 * @param maxTunnels the number of WebSockets at once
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
