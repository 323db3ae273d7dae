/** Starts the role control, which serves the HTTP API and admits new nodes. */
@NullMarked
package io.spg99.server.control;

import org.jspecify.annotations.NullMarked;
