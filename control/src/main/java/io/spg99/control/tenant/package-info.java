/** Serves the tenants, and the account with its plan and usage. */
@NullMarked
package io.spg99.control.tenant;

import org.jspecify.annotations.NullMarked;
