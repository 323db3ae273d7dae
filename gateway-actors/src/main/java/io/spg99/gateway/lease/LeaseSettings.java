package io.spg99.gateway.lease;

import java.time.Duration;

/**
 * @param gateway this Gateway's name, which is unique in the cluster and changes with each start
 * @param acquireRetry an Acquire is repeated after this time without an answer, because either message may be lost
 * @param reconnectDelay an Acquire after a failed connect waits this long, so that a dead writer is not hammered
 */
public record LeaseSettings(String gateway, Duration acquireRetry, Duration reconnectDelay) {}
