/**
 * Decides when a database has a writer. These parts start and stop the writer, replace one that is lost, apply changed
 * settings, and let an unused actor leave memory.
 */
@NullMarked
package io.spg99.lifecycle.database.writer;

import org.jspecify.annotations.NullMarked;
