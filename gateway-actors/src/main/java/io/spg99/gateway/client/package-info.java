/** Who is connected to a database, and which clients keep it awake: what the Gateways tell the control nodes. */
@NullMarked
package io.spg99.gateway.client;

import org.jspecify.annotations.NullMarked;
