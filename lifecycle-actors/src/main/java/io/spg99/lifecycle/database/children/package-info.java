/**
 * The Database actor's handles on its children: the generations, the connection pools and the WAL quorum. Each handle
 * spawns its child, sends it commands, and notices its end.
 */
@NullMarked
package io.spg99.lifecycle.database.children;

import org.jspecify.annotations.NullMarked;
