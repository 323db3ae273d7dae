/**
 * The command line's entry point, with the list of all commands and their completion in shells. The commands are in
 * {@code client.command}, {@code client.apply}, {@code client.each} and {@code client.mcp}.
 */
@NullMarked
package io.spg99.client;

import org.jspecify.annotations.NullMarked;
