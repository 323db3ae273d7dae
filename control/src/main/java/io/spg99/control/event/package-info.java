/** Lists past events, and streams new ones as server-sent events. */
@NullMarked
package io.spg99.control.event;

import org.jspecify.annotations.NullMarked;
