/** Answers a repeated request with the same {@code Idempotency-Key} as the first one was answered. */
@NullMarked
package io.spg99.control.idempotency;

import org.jspecify.annotations.NullMarked;
