/**
 * Opens, locks and upgrades the data directory of a node or of {@code spg99 dev}, and creates a platform's first keys.
 */
@NullMarked
package io.spg99.server.directory;

import org.jspecify.annotations.NullMarked;
