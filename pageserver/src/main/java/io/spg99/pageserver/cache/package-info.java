/** The Pageserver's disk cache of object storage. See docs/internals/read-through.md. */
@NullMarked
package io.spg99.pageserver.cache;

import org.jspecify.annotations.NullMarked;
