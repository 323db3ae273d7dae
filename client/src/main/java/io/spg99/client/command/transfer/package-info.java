/** The commands that import and export a database. The work itself is in {@code client.transfer}. */
@NullMarked
package io.spg99.client.command.transfer;

import org.jspecify.annotations.NullMarked;
