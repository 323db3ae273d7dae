/**
 * This package lets a compute read a timeline's objects when object storage is far away. It reads from the page service
 * of a Pageserver, and falls back to the bucket. See docs/internals/storage.md#the-page-service.
 */
@NullMarked
package io.spg99.snapshot.pages;

import org.jspecify.annotations.NullMarked;
