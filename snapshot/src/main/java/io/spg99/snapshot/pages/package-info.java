/**
 * How a compute reads a timeline's objects when object storage is far away: from the page service of a Pageserver, or
 * else from the bucket. See docs/internals/storage.md#the-page-service.
 */
@NullMarked
package io.spg99.snapshot.pages;

import org.jspecify.annotations.NullMarked;
