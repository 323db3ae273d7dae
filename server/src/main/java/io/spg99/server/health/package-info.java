/**
 * Answers a node's checks of health and readiness. It connects the node's roles to the checks in {@code
 * operations.health}.
 */
@NullMarked
package io.spg99.server.health;

import org.jspecify.annotations.NullMarked;
