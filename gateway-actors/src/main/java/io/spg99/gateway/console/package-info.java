/** Parses the commands of the admin console, and builds the tables that they show. It does no I/O. */
@NullMarked
package io.spg99.gateway.console;

import org.jspecify.annotations.NullMarked;
