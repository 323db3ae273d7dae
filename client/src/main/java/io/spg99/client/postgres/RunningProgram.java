package io.spg99.client.postgres;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/** One run of a program of PostgreSQL. The program does not outlive this object or this process. */
final class RunningProgram implements AutoCloseable {

    private static final int ERROR_LINES = 4;
    private static final int LINE_LENGTH = 300;

    private final String name;
    private final Process process;
    private final AtExit atExit;
    private final BackgroundWork<String> error;

    RunningProgram(String name, ProcessBuilder builder, Consumer<String> messages) {
        this.name = name;
        ParentDeathSignal.arrange(builder);
        try {
            process = builder.start();
            process.getOutputStream().close();
        } catch (IOException e) {
            throw new TransferFailure("cannot start %s: %s".formatted(name, e.getMessage()));
        }
        atExit = new AtExit(this::end);
        error = new BackgroundWork<>("cannot read the messages of " + name, () -> firstError(messages));
    }

    /** Returns the first error with the lines after it, or else the last line. */
    private String firstError(Consumer<String> messages) throws IOException {
        List<String> kept = new ArrayList<>();
        String last = "";
        try (BufferedReader lines = process.errorReader(StandardCharsets.UTF_8)) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                messages.accept(line);
                last = shortened(line);
                boolean continues = !kept.isEmpty() && (!line.startsWith(name + ": ") || isDetail(line));
                if (kept.size() < ERROR_LINES
                        && (continues || (kept.isEmpty() && line.startsWith(name + ": error: ")))) {
                    kept.add(last);
                }
            }
        }
        return kept.isEmpty() ? last : String.join(" ", kept);
    }

    private boolean isDetail(String line) {
        return line.startsWith(name + ": detail: ") || line.startsWith(name + ": hint: ");
    }

    private String shortened(String line) {
        // The options of a user mapping or a subscription contain a password.
        String text = line.replaceFirst("^" + name + ": (error: |detail: |hint: )?", "")
                .replaceAll("(?i)(password\\W{1,3}['=]).*", "$1…")
                .strip();
        return text.length() > LINE_LENGTH ? text.substring(0, LINE_LENGTH) + "…" : text;
    }

    InputStream output() {
        return process.getInputStream();
    }

    /**
     * Waits for the end. The program is stopped while {@code pause} holds.
     *
     * @throws TransferFailure with the program's error, if it fails
     */
    void await(BooleanSupplier pause) {
        try {
            int status = ProgramPauses.await(process, pause);
            String message = error.join();
            if (status != 0) {
                throw new TransferFailure(
                        "%s failed: %s".formatted(name, message.isEmpty() ? "exit status " + status : message));
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new TransferFailure(name + " was interrupted");
        }
    }

    /** On SIGTERM, pg_dump and pg_restore cancel their statements and end their workers. */
    private void end() {
        if (!process.isAlive()) {
            return;
        }
        List<ProcessHandle> workers = process.descendants().toList();
        process.destroy();
        process.onExit().completeOnTimeout(process, 3, TimeUnit.SECONDS).join();
        process.destroyForcibly();
        workers.forEach(ProcessHandle::destroyForcibly);
    }

    @Override
    public void close() {
        end();
        error.close();
        atExit.close();
    }
}
