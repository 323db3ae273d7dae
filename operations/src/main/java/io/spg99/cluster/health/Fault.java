package io.spg99.cluster.health;

import io.spg99.lifecycle.http.Health.Kind;
import org.jspecify.annotations.Nullable;

/**
 * Something that is wrong at one moment. {@link ProblemHistory} makes a problem of it.
 *
 * @param subject which disk, certificate or Safekeeper it concerns; it stays the same when the message changes
 */
public record Fault(Kind kind, @Nullable String node, String subject, String message, String fix) {}
