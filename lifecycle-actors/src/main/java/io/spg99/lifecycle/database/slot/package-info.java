/** Shows a database's logical replication slots: in its view, in the event feed, and in the node's metrics. */
@NullMarked
package io.spg99.lifecycle.database.slot;

import org.jspecify.annotations.NullMarked;
