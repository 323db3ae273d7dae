/** The clocks of a node, and the handling of times that a wrong clock has left. */
@NullMarked
package io.spg99.storage.time;

import org.jspecify.annotations.NullMarked;
