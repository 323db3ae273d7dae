/**
 * The state of a client's session that moves between server connections: its settings, prepared statements, channels
 * and sequence values, and what pins it. These classes do no I/O, and are confined to one event loop.
 */
@NullMarked
package io.spg99.gateway.session;

import org.jspecify.annotations.NullMarked;
