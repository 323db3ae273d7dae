/** This package is the Pageserver's disk cache of object storage. See docs/internals/storage.md#the-page-service. */
@NullMarked
package io.spg99.pageserver.cache;

import org.jspecify.annotations.NullMarked;
