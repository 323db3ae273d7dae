/** Divides a limit of one node among tenants, and then among a tenant's databases. */
@NullMarked
package io.spg99.base.share;

import org.jspecify.annotations.NullMarked;
