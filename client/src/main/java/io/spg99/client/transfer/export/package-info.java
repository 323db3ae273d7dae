/** Writes a database to a dump file. The command gives it a temporary branch, which it may change. */
@NullMarked
package io.spg99.client.transfer.export;

import org.jspecify.annotations.NullMarked;
