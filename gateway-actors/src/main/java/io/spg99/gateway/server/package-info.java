/**
 * Starts and stops a Gateway: its ports, its event loops and its link to the cluster. Begin with {@code GatewayServer}.
 * The package {@code frontend} handles the clients, and {@code backend} the connections to PostgreSQL.
 */
@NullMarked
package io.spg99.gateway.server;

import org.jspecify.annotations.NullMarked;
