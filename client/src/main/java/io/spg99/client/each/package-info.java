/** The parts of {@code spg99 each} that know nothing of the HTTP API: the user's program, and the read-only query. */
@NullMarked
package io.spg99.client.each;

import org.jspecify.annotations.NullMarked;
