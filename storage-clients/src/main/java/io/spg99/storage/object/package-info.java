/**
 * This package has the interface of object storage, in which each key is written only once. It implements that
 * interface for a local directory and for S3, with retries, hedged requests and probes of a bucket.
 */
@NullMarked
package io.spg99.storage.object;

import org.jspecify.annotations.NullMarked;
