/** Stores the account with its plan, and the tenants with their credentials. */
@NullMarked
package io.spg99.catalog.tenant;

import org.jspecify.annotations.NullMarked;
