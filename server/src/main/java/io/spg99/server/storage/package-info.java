/**
 * Starts the roles safekeeper and pageserver. {@code StorageDiscovery} finds these servers on all nodes of the cluster.
 */
@NullMarked
package io.spg99.server.storage;

import org.jspecify.annotations.NullMarked;
