package io.spg99.safekeeper.log;

import java.io.Closeable;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * The port for the disk of one timeline. One thread writes at a time, and {@link #read} may run beside it. After an
 * exception from {@link #write}, {@link #sync} or {@link #writeControl}, the state of all unsynced data is unknown.
 */
public interface WalDisk extends Closeable {

    /** The control file's content as last written; null if there is none. */
    byte @Nullable [] readControl() throws IOException;

    /**
     * Replaces the control file atomically, so a crash leaves the old or the new content. The new content is durable on
     * return.
     */
    void writeControl(byte[] content) throws IOException;

    /**
     * Reads from a segment; bytes never written are zero.
     *
     * @return number of bytes read: fewer than asked for at the end of the file, 0 if there is no such file
     */
    int read(SegmentId segment, int offset, ByteBuffer into) throws IOException;

    /** Writes into a segment, creating its file if need be; durable only after {@link #sync}. */
    void write(SegmentId segment, int offset, ByteBuffer bytes) throws IOException;

    /** Removes the files of all segments below {@code number}, whatever their generation; after a crash some may be there again. */
    void removeBefore(long number) throws IOException;

    /**
     * Frees the space of a segment's file outside the bytes from {@code from} to {@code to}. Those bytes are durable
     * afterwards, and the others are undefined. It does nothing if the disk lacks the room for this, or if the file
     * does not exist.
     */
    void keepOnly(SegmentId segment, int from, int to) throws IOException;

    /** Makes everything written so far durable. */
    void sync() throws IOException;

    /** Returns how much room the disk has. Any thread may call it. */
    default FreeSpace.Level freeSpace() {
        return FreeSpace.Level.ENOUGH;
    }

    /** Returns the bytes at which a timeline stops while the free space is low. Any thread may call it. */
    default long mostWalWhenLow() {
        return 0;
    }

    /** Returns whether the system database's WAL can still be taken. Any thread may call it. */
    default boolean hasRoomForSystem() {
        return freeSpace() != FreeSpace.Level.NONE;
    }

    /** Returns whether a long gap between two checkpoints could fill the disk. Any thread may call it. */
    default boolean isTight() {
        return freeSpace() != FreeSpace.Level.ENOUGH;
    }

    /** Closes the open files until the next write, because nothing will be written for a while. */
    default void rest() throws IOException {}
}
