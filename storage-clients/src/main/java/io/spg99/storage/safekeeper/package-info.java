/**
 * This package has the control protocol of the Safekeepers, and the client that fetches WAL from them. It also reads
 * and writes the WAL archive in object storage.
 */
@NullMarked
package io.spg99.storage.safekeeper;

import org.jspecify.annotations.NullMarked;
