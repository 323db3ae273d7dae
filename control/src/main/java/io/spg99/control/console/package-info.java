/** Serves the Console's files, and begins and ends its browser sessions. */
@NullMarked
package io.spg99.control.console;

import org.jspecify.annotations.NullMarked;
