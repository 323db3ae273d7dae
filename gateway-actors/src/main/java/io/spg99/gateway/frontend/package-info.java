/**
 * The Gateway's side of each client connection. {@code StartupHandler} and {@code LoginHandler} admit a client. {@code
 * ClientSession} then serves it with the server connections of a pool, or {@code ConsoleSession} with the admin
 * console.
 */
@NullMarked
package io.spg99.gateway.frontend;

import org.jspecify.annotations.NullMarked;
