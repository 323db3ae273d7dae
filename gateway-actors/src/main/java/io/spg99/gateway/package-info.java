/** The Gateway: one TLS endpoint for every database. It depends only on interfaces that other modules implement. */
@NullMarked
package io.spg99.gateway;

import org.jspecify.annotations.NullMarked;
