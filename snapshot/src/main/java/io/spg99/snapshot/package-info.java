/**
 * A snapshot is the state of a timeline's files at one position: immutable layers of blocks, and a manifest that says
 * where each block is. This package has their formats, their store, and the readers that turn them into a data
 * directory. It runs no PostgreSQL and knows no actors.
 */
@NullMarked
package io.spg99.snapshot;

import org.jspecify.annotations.NullMarked;
