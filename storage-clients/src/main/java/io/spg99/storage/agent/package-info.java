/** The superuser's sessions in a tenant's PostgreSQL server, which computes and seals open. */
@NullMarked
package io.spg99.storage.agent;

import org.jspecify.annotations.NullMarked;
