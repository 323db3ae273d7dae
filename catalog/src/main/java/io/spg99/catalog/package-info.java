/**
 * Holds the platform's own tables in PostgreSQL, one package for each subject. {@code Catalog} opens them and
 * constructs their classes. Only the wiring of a role sees it, and every other class gets the tables that it needs. A
 * method that takes a {@code Connection} runs in its caller's transaction, and blocks.
 */
@NullMarked
package io.spg99.catalog;

import org.jspecify.annotations.NullMarked;
