/**
 * Runs {@code spg99 dev}, which is the whole platform in one process. {@code GuestNode} runs a node with one role that
 * joins it.
 */
@NullMarked
package io.spg99.server.dev;

import org.jspecify.annotations.NullMarked;
