/**
 * The Gateway, which is the one TLS endpoint for every database. It reaches the rest of the platform only through
 * interfaces that other modules implement. This package itself holds only the marker of its messages, and
 * {@code gateway.server} starts it.
 */
@NullMarked
package io.spg99.gateway;

import org.jspecify.annotations.NullMarked;
