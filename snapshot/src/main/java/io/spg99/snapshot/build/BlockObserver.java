package io.spg99.snapshot.build;

/** Sees blocks that a snapshot reads from its data directory anyway, but not all of them. Several threads may call it. */
@FunctionalInterface
public interface BlockObserver {

    BlockObserver NONE = (path, block, content) -> {};

    /** @param content is not to be kept or changed */
    void observe(String path, int block, byte[] content);
}
