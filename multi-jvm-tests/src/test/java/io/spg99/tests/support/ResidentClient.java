package io.spg99.tests.support;

import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.lang.reflect.Constructor;
import java.lang.reflect.Method;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Gives shell scripts a {@code spg99} that runs the client's commands in this JVM, because a JVM for each command would
 * cost a second of CPU time. The commands run one at a time, without a terminal and without input.
 */
public final class ResidentClient implements AutoCloseable {

    private final ServerSocket listener = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    private final Path call;
    private final URLClassLoader loader;
    private final Constructor<?> newCaller;
    private final Method run;

    /** Uses reflection for the same reason as {@code KnownCommands}. */
    public ResidentClient(Path directory) throws IOException, ReflectiveOperationException {
        call = directory;
        URL classes = Path.of("..", "client", "target", "classes").toUri().toURL();
        loader = new URLClassLoader(new URL[] {classes}, ResidentClient.class.getClassLoader());
        Class<?> caller = loader.loadClass("io.spg99.client.io.ShellCaller");
        newCaller = caller.getDeclaredConstructors()[0];
        newCaller.setAccessible(true);
        run = loader.loadClass("io.spg99.client.Main").getDeclaredMethod("run", List.class, caller);
        run.setAccessible(true);
        Thread.ofPlatform().daemon().start(this::serve);
    }

    /** A call passes its data in files. The connection only says that it begins, and that it has ended. */
    public void installIn(Path directory) throws IOException {
        String launcher = """
                #!/bin/bash
                set -eu
                call='%s'
                exec 3<>/dev/tcp/%s/%d
                read -r turn <&3
                printf '%%s\\0' "$PWD" "$@" >"$call/words"
                env -0 >"$call/environment"
                echo >&3
                read -r code <&3
                cat "$call/err" >&2
                IFS= read -r -d '' out <"$call/out" || true
                exec 3>&-
                case $out in
                    '# spg99 runs this'*) eval "$out" ;;
                    *) printf '%%s' "$out" ;;
                esac
                exit "$code"
                """.formatted(call, listener.getInetAddress().getHostAddress(), listener.getLocalPort());
        Files.setPosixFilePermissions(
                Files.writeString(directory.resolve("spg99"), launcher), PosixFilePermissions.fromString("rwx------"));
    }

    private void serve() {
        while (!listener.isClosed()) {
            try (Socket script = listener.accept()) {
                script.getOutputStream().write('\n');
                if (script.getInputStream().read() >= 0) {
                    script.getOutputStream().write((runCommand() + "\n").getBytes(StandardCharsets.UTF_8));
                    // The script closes the connection when it has read the files, which the next call overwrites.
                    script.getInputStream().readAllBytes();
                }
            } catch (IOException e) {
                // A script that loses its connection fails, and so does its test.
            }
        }
    }

    private int runCommand() throws IOException {
        List<String> words = read("words");
        Map<String, String> environment = read("environment").stream()
                .map(variable -> variable.split("=", 2))
                .collect(Collectors.toMap(variable -> variable[0], variable -> variable[1]));
        try (PrintStream out = new PrintStream(call.resolve("out").toFile(), StandardCharsets.UTF_8);
                PrintStream err = new PrintStream(call.resolve("err").toFile(), StandardCharsets.UTF_8)) {
            try {
                Object caller = newCaller.newInstance(
                        environment,
                        Path.of(words.getFirst()),
                        InputStream.nullInputStream(),
                        out,
                        err,
                        Optional.empty());
                return (Integer) run.invoke(null, words.subList(1, words.size()), caller);
            } catch (ReflectiveOperationException | RuntimeException e) {
                e.printStackTrace(err);
                return 1;
            }
        }
    }

    /** Each text in the file ends with a zero byte. */
    private List<String> read(String file) throws IOException {
        List<String> texts = List.of(Files.readString(call.resolve(file)).split("\0", -1));
        return texts.subList(0, texts.size() - 1);
    }

    @Override
    public void close() throws IOException {
        listener.close();
        loader.close();
    }
}
