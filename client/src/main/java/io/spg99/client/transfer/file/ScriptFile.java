package io.spg99.client.transfer.file;

import io.spg99.client.io.Progress;
import io.spg99.client.postgres.ClientPrograms;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.postgres.WorkDirectory;
import io.spg99.client.transfer.dump.BadDump;
import io.spg99.client.transfer.dump.CountedStream;
import io.spg99.client.transfer.dump.DumpFile;
import io.spg99.client.transfer.dump.DumpFile.Compression;
import io.spg99.client.transfer.dump.DumpFile.Format;
import io.spg99.client.transfer.dump.DumpScript;
import io.spg99.client.transfer.dump.ScriptText;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A dump of any format as an SQL script. For an archive, that is what {@code pg_restore --create} prints. */
final class ScriptFile implements AutoCloseable {

    interface Reader<T> {
        T read(DumpScript script) throws IOException;
    }

    private final DumpFile file;
    private final String name;
    private final List<String> excludedSchemas;
    private final Map<String, String> environment;
    private final Progress progress;
    private @Nullable ClientPrograms programs;
    private @Nullable WorkDirectory unpacked;

    /** The size of an archive's script, which is known after the first pass. */
    private long scriptBytes;

    ScriptFile(Path path, List<String> excludedSchemas, Map<String, String> environment, Progress progress) {
        this.name = String.valueOf(path.toAbsolutePath().normalize().getFileName());
        this.excludedSchemas = excludedSchemas;
        this.environment = environment;
        this.progress = progress;
        try {
            this.file = DumpFile.of(path);
        } catch (IOException e) {
            throw failure(name, e);
        }
    }

    String description() {
        return "%s (%s)".formatted(name, file.description());
    }

    boolean isParallelArchive() {
        return file.format() == Format.CUSTOM || file.format() == Format.DIRECTORY;
    }

    <T> T inspect(Reader<T> reader) {
        if (file.format() == Format.DIRECTORY) {
            try {
                progress.step("Checking the compressed files of " + name).during(file::checkParts);
            } catch (IOException e) {
                throw failure(name, e);
            }
        }
        return read("Checking " + name, file.format() == Format.PLAIN, reader);
    }

    <T> T load(Reader<T> reader) {
        return read("Loading " + name, true, reader);
    }

    /** @param exact whether the text must be converted without loss */
    private <T> T read(String title, boolean exact, Reader<T> reader) {
        AtomicLong done = new AtomicLong();
        ClientPrograms.Output<T> script = in ->
                reader.read(new DumpScript(exact ? ScriptText.exact(in) : ScriptText.approximate(in), excludedSchemas));
        try {
            if (file.format() == Format.PLAIN) {
                Progress.Step step = progress.step(title, Files.size(file.path()), done::get);
                try (step;
                        InputStream in = file.open(done::addAndGet)) {
                    return script.read(in);
                }
            }
            Path archive = archive();
            Progress.Step step = progress.step(title, scriptBytes, done::get);
            try (step) {
                T result = print(archive, in -> script.read(new CountedStream(in, done::addAndGet)));
                scriptBytes = done.get();
                return result;
            }
        } catch (IOException e) {
            throw failure(e);
        }
    }

    private <T> T print(Path archive, ClientPrograms.Output<T> reader) {
        ClientPrograms found = programs();
        Supplier<T> outcome;
        try {
            outcome = found.read("pg_restore", List.of("--create", "--file=-", archive.toString()), output -> {
                try {
                    T result = reader.read(output);
                    return () -> result;
                } catch (BadDump e) {
                    // If the script ends early because pg_restore has failed, that failure is the better message.
                    return () -> {
                        throw failure(e);
                    };
                }
            });
        } catch (TransferFailure e) {
            String message = String.valueOf(e.getMessage());
            boolean endsEarly =
                    message.matches("(?s).*(end of file|too short|incomplete|could not open (input|data) file).*");
            throw new TransferFailure(
                    "%s: %s%s".formatted(name, endsEarly ? "the dump is truncated or damaged: " : "", message));
        }
        return outcome.get();
    }

    ClientPrograms programs() {
        try {
            if (programs == null) {
                programs = ClientPrograms.find(environment, file.oldestRestoreMajor());
            }
            return programs;
        } catch (IOException e) {
            throw failure(e);
        }
    }

    /** Returns the archive as pg_restore can read it. A compressed one is unpacked at the first call. */
    Path archive() {
        if (file.compression() == Compression.NONE) {
            return file.path().toAbsolutePath();
        }
        if (unpacked != null) {
            return unpacked.path().resolve("archive");
        }
        unpacked = WorkDirectory.create(environment);
        Path archive = archive();
        AtomicLong done = new AtomicLong();
        try (InputStream in = file.open(done::addAndGet)) {
            progress.step("Unpacking " + name, Files.size(file.path()), done::get)
                    .during(() -> Files.copy(in, archive));
            return archive;
        } catch (BadDump e) {
            throw failure(name, e);
        } catch (IOException e) {
            throw new TransferFailure(
                    "cannot unpack %s to %s: %s; TMPDIR names another place".formatted(name, archive, e.getMessage()));
        }
    }

    TransferFailure failure(IOException e) {
        return failure(
                file.format() == Format.PLAIN ? name : "the output of 'pg_restore --create -f - " + name + "'", e);
    }

    private static TransferFailure failure(String subject, IOException e) {
        return new TransferFailure(
                subject + ": " + (e instanceof AccessDeniedException ? "permission denied" : e.getMessage()));
    }

    @Override
    public void close() {
        if (unpacked != null) {
            unpacked.close();
            unpacked = null;
        }
    }
}
