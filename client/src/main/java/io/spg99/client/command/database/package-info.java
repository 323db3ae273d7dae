/** The commands that create, change and delete databases and tenants. */
@NullMarked
package io.spg99.client.command.database;

import org.jspecify.annotations.NullMarked;
