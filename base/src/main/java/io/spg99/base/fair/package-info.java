/** This package has queues in which tenants take turns, and then the databases of each tenant. */
@NullMarked
package io.spg99.base.fair;

import org.jspecify.annotations.NullMarked;
