/**
 * The tools of {@code spg99 mcp}. They call only the HTTP API, so they can do no more than the user's key. The launcher
 * adds this package's libraries to the class path only for that command.
 */
@NullMarked
package io.spg99.client.mcp;

import org.jspecify.annotations.NullMarked;
