package io.spg99.client.each;

import io.spg99.base.file.DurableFiles;
import io.spg99.base.text.Digests;
import io.spg99.client.command.Call;
import io.spg99.client.each.EachResult.Status;
import io.spg99.client.each.EachSelection.Selected;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.postgres.TransferFailure;
import java.io.Closeable;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * The file of {@code spg99 each --state}. Its first JSON line has the program, and a salted digest of the whole
 * command, because any argument can be a password. Each run adds a line with the status {@code unknown} before it
 * begins, and one with its outcome afterwards. The last line of a database's ID counts.
 */
final class EachState implements Closeable {

    private static final String FORMAT = "spg99_each";
    private static final int VERSION = 1;

    /** This limit is enough for 100,000 runs. */
    private static final int MAX_BYTES = 96 << 20;

    private final String name;
    private final Json command;
    private final Optional<RandomAccessFile> file;

    /** The last line of each database when the file was opened, by ID. */
    private final Map<String, String> earlier = new HashMap<>();

    /**
     * What must be written before the next line. The first line waits, so a command that has run nothing may change.
     */
    private String prefix;

    /** Where the next line begins. A crash can leave a part of a line behind that. */
    private long end;

    private EachState(String name, Json command, Optional<RandomAccessFile> file) {
        this.name = name;
        this.command = command;
        this.file = file;
        this.prefix = firstLine(command).line() + "\n";
    }

    private static Json firstLine(Json command) {
        String salt = UUID.randomUUID().toString();
        return Json.object()
                .with(FORMAT, VERSION)
                .with("program", command.items().getFirst())
                .with("salt", salt)
                .with("digest", digest(salt, command));
    }

    private static String digest(String salt, Json command) {
        return Digests.sha256Hex(salt + command.line());
    }

    /**
     * Locks and reads the file, if the call names one. A dry run creates none, and can read one that is in use.
     *
     * @param command its words, of which only the first is stored
     * @throws Failure if the file is in use, belongs to another command, or is something else
     */
    static EachState open(Call call, Json command) throws IOException {
        String name = call.value("--state").orElse("");
        Path path = call.caller().directory().resolve(name).toAbsolutePath();
        if (name.isEmpty() || (call.has("--dry-run") && !Files.exists(path))) {
            return new EachState(name, command, Optional.empty());
        }
        EachState state = new EachState(name, command, Optional.of(openOrCreate(path, name)));
        try {
            RandomAccessFile opened = state.file.orElseThrow();
            if (!call.has("--dry-run") && !tryLock(opened)) {
                throw Failure.failed("another 'spg99 each' is using " + name);
            }
            state.read(opened);
            return state;
        } catch (IOException | Failure e) {
            state.close();
            throw e;
        }
    }

    /** Only its owner may read a new file, because an error can quote a customer's row. */
    private static RandomAccessFile openOrCreate(Path path, String name) {
        try {
            if (!Files.exists(path)) {
                Files.createFile(path, DurableFiles.PRIVATE_FILE);
                DurableFiles.sync(path.resolveSibling("."));
            }
            return new RandomAccessFile(path.toFile(), "rw");
        } catch (IOException e) {
            throw Failure.wrongCall(
                    "--state %s: the file cannot be written; does its directory exist?".formatted(name));
        }
    }

    private void read(RandomAccessFile opened) throws IOException {
        if (opened.length() > MAX_BYTES) {
            throw foreign();
        }
        byte[] bytes = new byte[(int) opened.length()];
        opened.readFully(bytes);
        int number = 0;
        for (int begin = 0; begin < bytes.length; ) {
            int stop = begin;
            while (stop < bytes.length && bytes[stop] != '\n') {
                stop++;
            }
            boolean whole = stop < bytes.length;
            if (take(++number, new String(bytes, begin, stop - begin, StandardCharsets.UTF_8), whole)) {
                end = whole ? stop + 1 : stop;
                prefix = whole ? "" : "\n";
            }
            begin = stop + 1;
        }
    }

    private static boolean tryLock(RandomAccessFile opened) throws IOException {
        try {
            return opened.getChannel().tryLock() != null;
        } catch (OverlappingFileLockException e) {
            return false;
        }
    }

    /** Returns false for the part of a line that a crash has left. */
    private boolean take(int number, String text, boolean whole) {
        Json line = parse(text.replace("\uFEFF", ""));
        if (number == 1) {
            if (line.number(FORMAT) != VERSION) {
                throw foreign();
            }
            if (!line.text("digest").equals(digest(line.text("salt"), command))) {
                throw Failure.failed("%s belongs to another program or other arguments (%s …): name a new file"
                        .formatted(name, line.text("program")));
            }
        } else if (line.has("id") && status(line).isPresent()) {
            earlier.put(line.text("id"), text);
        } else if (!whole) {
            return false;
        } else if (!text.isBlank()) {
            throw Failure.failed("line %d of %s is damaged: mend it, or remove it".formatted(number, name));
        }
        return true;
    }

    private static Json parse(String text) {
        try {
            return Json.parse(text);
        } catch (Failure e) {
            return Json.NULL;
        }
    }

    private static Optional<Status> status(Json line) {
        return Stream.of(Status.values())
                .filter(status -> status.field().equals(line.text("status")))
                .findFirst();
    }

    private Failure foreign() {
        return Failure.failed(
                "%s is not a state file of this version of 'spg99 each': name a new file".formatted(name));
    }

    /** Returns the last run of an earlier command on this database. */
    Optional<EachResult> earlier(Selected database) {
        return Optional.ofNullable(earlier.get(database.id())).map(Json::parse).map(line -> {
            Status status = status(line).orElseThrow();
            line.remove(List.of("id", "database", "status"));
            return new EachResult(database, status, line);
        });
    }

    /**
     * Returns when the line is on disk.
     *
     * @throws TransferFailure which ends the command, unlike the failure of one database
     */
    synchronized void record(EachResult result) {
        if (file.isEmpty()) {
            return;
        }
        byte[] bytes = (prefix + result.json().line() + "\n").getBytes(StandardCharsets.UTF_8);
        try {
            RandomAccessFile opened = file.get();
            opened.setLength(end);
            opened.seek(end);
            opened.write(bytes);
            opened.getFD().sync();
        } catch (IOException e) {
            throw new TransferFailure("cannot write to %s: %s".formatted(name, e.getMessage()));
        }
        end += bytes.length;
        prefix = "";
    }

    @Override
    public void close() throws IOException {
        if (file.isPresent()) {
            file.get().close();
        }
    }
}
