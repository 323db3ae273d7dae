/** Decides which servers the subscriptions of tenants may connect to. */
@NullMarked
package io.spg99.compute.source;

import org.jspecify.annotations.NullMarked;
