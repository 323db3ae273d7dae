/**
 * Reads the files that {@code pg_dump} writes, as streams and with bounded memory. Nothing here runs a program or
 * connects to a server.
 */
@NullMarked
package io.spg99.client.transfer.dump;

import org.jspecify.annotations.NullMarked;
