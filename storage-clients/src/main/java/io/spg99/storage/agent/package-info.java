/**
 * This package has the superuser's sessions in a tenant's PostgreSQL server, and the statements and rules that both
 * writers and seals apply there.
 */
@NullMarked
package io.spg99.storage.agent;

import org.jspecify.annotations.NullMarked;
