/**
 * Provides the files on which a generation starts: the base image of its timeline, the newest snapshot, and the
 * read-through cache. It also saves the shutdown state for the next generation.
 */
@NullMarked
package io.spg99.compute.image;

import org.jspecify.annotations.NullMarked;
