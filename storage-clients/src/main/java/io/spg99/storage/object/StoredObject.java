package io.spg99.storage.object;

/** An object's name and its length in bytes. */
public record StoredObject(String key, long bytes) {}
