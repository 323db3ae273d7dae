/** Keeps messages between nodes below the size at which Pekko drops them. */
@NullMarked
package io.spg99.base.message;

import org.jspecify.annotations.NullMarked;
