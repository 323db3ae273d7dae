/**
 * This package has the protocol and the client of the Pageservers' history service. Database actors use it for
 * archives, seals, integrity checks and the retention of history.
 */
@NullMarked
package io.spg99.storage.history;

import org.jspecify.annotations.NullMarked;
