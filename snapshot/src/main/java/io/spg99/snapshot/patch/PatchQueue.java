package io.spg99.snapshot.patch;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** Keeps any number of patches in a temporary file. Add all of them first, and then take them. For one thread. */
public final class PatchQueue implements Closeable {

    private final Path file;
    private @Nullable DataOutputStream out;
    private @Nullable DataInputStream in;

    /** @param file is made for the first patch, and deleted by {@link #close} */
    public PatchQueue(Path file) {
        this.file = file;
    }

    public void add(byte[] patch) throws IOException {
        if (out == null) {
            out = new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(file)));
        }
        out.writeShort(patch.length);
        out.write(patch);
    }

    /** Writes the next patch to a block, and fills that up with zeros. */
    public void take(byte[] block) throws IOException {
        if (in == null) {
            if (out != null) {
                out.close();
            }
            in = new DataInputStream(new BufferedInputStream(Files.newInputStream(file)));
        }
        int length = in.readUnsignedShort();
        in.readFully(block, 0, length);
        Arrays.fill(block, length, BlockPatch.BLOCK, (byte) 0);
    }

    @Override
    public void close() throws IOException {
        try {
            Closeable open = in == null ? out : in;
            if (open != null) {
                open.close();
            }
        } finally {
            Files.deleteIfExists(file);
        }
    }
}
