/**
 * Runs the system database, which holds the journal and the catalog. It is an ordinary database whose start needs
 * neither of them.
 */
@NullMarked
package io.spg99.server.system;

import org.jspecify.annotations.NullMarked;
