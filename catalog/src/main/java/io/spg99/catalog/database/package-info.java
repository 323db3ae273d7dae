/**
 * Stores the databases with their last views, and what belongs to each: its addresses, passwords, imports, jobs,
 * subscriptions and long operations. {@code Reconciler} and {@code JobWaker} wake the actors that these rows say have
 * work to do.
 */
@NullMarked
package io.spg99.catalog.database;

import org.jspecify.annotations.NullMarked;
