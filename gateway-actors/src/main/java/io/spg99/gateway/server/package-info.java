/**
 * The listener and its connections, over Netty. {@code GatewayServer} starts it. By job, begin with {@code LoginHandler}
 * (startup and login), {@code ClientSession} (one client), {@code ServerPool} (pooling), {@code ServerConnection} (one
 * backend) and {@code ConsoleSession} (the admin console). They call each other, and share a package to stay internal.
 */
@NullMarked
package io.spg99.gateway.server;

import org.jspecify.annotations.NullMarked;
