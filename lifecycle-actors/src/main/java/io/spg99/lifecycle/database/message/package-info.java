/**
 * The values that the internal messages of a Database actor carry: timers, the outcomes of requests, and the events of
 * its history. They never leave the node.
 */
@NullMarked
package io.spg99.lifecycle.database.message;

import org.jspecify.annotations.NullMarked;
