/**
 * Parses the commands of the server program, such as {@code spg99 dev} and {@code spg99 node}, and writes its log to
 * the terminal.
 */
@NullMarked
package io.spg99.server.cli;

import org.jspecify.annotations.NullMarked;
