/** Tells the control nodes who is connected to a database, who has lately used it, and which clients keep it awake. */
@NullMarked
package io.spg99.gateway.client;

import org.jspecify.annotations.NullMarked;
