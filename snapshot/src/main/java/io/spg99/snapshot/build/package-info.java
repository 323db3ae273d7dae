/**
 * This package makes the next snapshot from a data directory. It writes the changed blocks as layers or patches,
 * compacts old layers, and puts the manifest together.
 */
@NullMarked
package io.spg99.snapshot.build;

import org.jspecify.annotations.NullMarked;
