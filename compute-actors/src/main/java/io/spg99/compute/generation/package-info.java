/**
 * The actor of one generation, with its protocol and its parts. It starts PostgreSQL over a timeline, monitors it, and
 * ends it. Its blocking work is in {@code compute.server} and {@code compute.sql}.
 */
@NullMarked
package io.spg99.compute.generation;

import org.jspecify.annotations.NullMarked;
