/** Reads what a user gives a program, such as ports and text files. {@code UserError} refuses an input in one line. */
@NullMarked
package io.spg99.base.input;

import org.jspecify.annotations.NullMarked;
