/** Stores what the databases have used, as measurements for graphs and by the hour for the account's plan. */
@NullMarked
package io.spg99.catalog.usage;

import org.jspecify.annotations.NullMarked;
