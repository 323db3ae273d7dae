/** Decides where the subscriptions, {@code dblink} and {@code postgres_fdw} of tenants may connect to. */
@NullMarked
package io.spg99.compute.source;

import org.jspecify.annotations.NullMarked;
