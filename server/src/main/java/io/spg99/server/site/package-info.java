/** Gives the doctor and a recovery, which are in the module {@code operations}, what they need of a node. */
@NullMarked
package io.spg99.server.site;

import org.jspecify.annotations.NullMarked;
