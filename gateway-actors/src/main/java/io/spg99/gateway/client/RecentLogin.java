package io.spg99.gateway.client;

import java.time.Instant;
import java.util.Optional;

/**
 * The latest events of the sessions of one origin, including sessions that have ended.
 *
 * @param origin has the {@code application_name} of the login, because tools set another one later
 * @param usedAt when a session got the answer to its first request
 * @param lostAt when the platform ended a session, or its client left without waiting for an answer
 */
public record RecentLogin(ClientOrigin origin, Instant loginAt, Optional<Instant> usedAt, Optional<Instant> lostAt) {}
