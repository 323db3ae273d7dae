/** Selects the lines of a server's log that its tenant may see, and removes secrets from them. */
@NullMarked
package io.spg99.compute.log;

import org.jspecify.annotations.NullMarked;
