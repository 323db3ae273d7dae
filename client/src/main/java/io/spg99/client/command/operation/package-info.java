/** The commands about long operations, and the waits of the commands that begin one. */
@NullMarked
package io.spg99.client.command.operation;

import org.jspecify.annotations.NullMarked;
