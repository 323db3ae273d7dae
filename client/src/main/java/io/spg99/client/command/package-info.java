/**
 * The framework of all commands. It declares a command, parses its words, prints its help, signs in and waits. The
 * sub-packages have the commands, by their subject.
 */
@NullMarked
package io.spg99.client.command;

import org.jspecify.annotations.NullMarked;
