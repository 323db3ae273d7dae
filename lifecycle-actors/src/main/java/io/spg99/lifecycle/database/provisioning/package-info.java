/**
 * Creates and deletes a database. Both take several steps, which an actor resumes after a restart.
 */
@NullMarked
package io.spg99.lifecycle.database.provisioning;

import org.jspecify.annotations.NullMarked;
