/** Clients of the storage servers: Safekeepers and their quorum, object storage. */
@NullMarked
package io.spg99.storage;

import org.jspecify.annotations.NullMarked;
