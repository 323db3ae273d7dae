/**
 * Keeps the list of the platform's nodes, of which every node has a copy. An operator drains and removes nodes through
 * it.
 */
@NullMarked
package io.spg99.server.registry;

import org.jspecify.annotations.NullMarked;
