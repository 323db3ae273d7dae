package io.spg99.snapshot.readthrough;

import io.spg99.postgres.NativeLibrary;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Set;

/**
 * Punches holes into files to free their disk space. Java cannot do that, so a small program of the platform does. For
 * one thread at a time.
 */
final class HolePunch implements AutoCloseable {

    /** The messages of EOPNOTSUPP and ENOSYS. They are always in English, because the program sets no locale. */
    private static final Set<String> NO_HOLES = Set.of("Operation not supported", "Function not implemented");

    private final Process process;
    private final BufferedReader answers;

    private HolePunch(Process process) {
        this.process = process;
        this.answers = process.inputReader(StandardCharsets.UTF_8);
    }

    /**
     * @param directory that paths are relative to
     * @param libraries where the program is put
     */
    static HolePunch start(Path directory, Path libraries) throws IOException {
        Path program = NativeLibrary.install("spg99_punch", libraries);
        ProcessBuilder builder = new ProcessBuilder(program.toString(), directory.toString())
                .directory(Path.of("/").toFile())
                .redirectError(ProcessBuilder.Redirect.DISCARD);
        builder.environment().clear();
        return new HolePunch(builder.start());
    }

    /** The file system does not support holes. Nothing was changed, and a retry would fail too. */
    static final class NoHolesException extends IOException {

        private static final long serialVersionUID = 1;

        NoHolesException(String answer) {
            super("the file system has no holes: answer=" + answer);
        }
    }

    /**
     * @throws IOException if the hole may or may not have been punched
     */
    void punch(String path, long offset, long length) throws IOException {
        // The stream lives as long as the program.
        @SuppressWarnings("resource")
        OutputStream requests = process.getOutputStream();
        requests.write((path + " " + offset + " " + length + "\n").getBytes(StandardCharsets.US_ASCII));
        requests.flush();
        String answer = answers.readLine();
        if (answer != null && NO_HOLES.contains(answer)) {
            throw new NoHolesException(answer);
        }
        if (answer == null || !answer.equals("ok")) {
            throw new IOException("disk space cannot be given back: path=" + path + " answer=" + answer);
        }
    }

    /** Closes the program's input, which ends it. */
    @Override
    public void close() throws IOException {
        process.getOutputStream().close();
    }
}
