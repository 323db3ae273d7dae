package io.spg99.storage.object;

import java.time.Instant;

/**
 * An object as a listing shows it. It has no ETag, because that is no checksum of an encrypted or a multipart object.
 *
 * @param modifiedAt when it was stored or last replaced, by the clock of its store
 */
public record ListedObject(String key, long bytes, Instant modifiedAt) {}
