package io.spg99.client.each;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.io.TextInput;
import io.spg99.client.postgres.TransferFailure;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The files with the certificate authorities that the programs of {@code spg99 each} get. It makes them on first use.
 */
final class EachTrust implements AutoCloseable {

    static final String NODE_VARIABLE = "NODE_EXTRA_CA_CERTS";

    /**
     * @param platform has only the platform's CA
     * @param forNode also has those that the caller has named, because Node.js reads only one further file
     */
    record Authorities(Path platform, Path forNode) {}

    private final Call call;
    private final EachAccess access;
    private final List<Path> made = new ArrayList<>();

    private Optional<Authorities> authorities = Optional.empty();

    EachTrust(Call call, EachAccess access) {
        this.call = call;
        this.access = access;
    }

    synchronized Authorities authorities() {
        if (authorities.isEmpty()) {
            try {
                String platform = platformCa();
                StringBuilder all = new StringBuilder(platform);
                for (Path file : callersFiles()) {
                    all.append('\n').append(read(file));
                }
                authorities = Optional.of(new Authorities(write(platform), write(all.toString())));
            } catch (IOException e) {
                throw new TransferFailure("cannot write the platform's CA to a temporary file: " + e.getMessage());
            }
        }
        return authorities.orElseThrow();
    }

    /** The API's answer is as trustworthy as the passwords that it gives. */
    private String platformCa() throws IOException {
        Optional<Path> file = call.api().server().ca().filter(Files::isReadable);
        if (file.isPresent()) {
            return read(file.get());
        }
        return access.patiently(() -> {
            Api.Answer answer = call.api().send("GET", "/v2/ca.crt", "");
            if (!answer.good()) {
                throw call.api().failure("/v2/ca.crt", answer);
            }
            return answer.text();
        });
    }

    private List<Path> callersFiles() {
        return Stream.of(NODE_VARIABLE, "PGSSLROOTCERT")
                .flatMap(name -> call.caller().variable(name).stream())
                .map(call.caller().directory()::resolve)
                .filter(file -> Files.isRegularFile(file) && Files.isReadable(file))
                .toList();
    }

    private static String read(Path file) throws IOException {
        return new String(TextInput.bytes(file), StandardCharsets.ISO_8859_1);
    }

    private Path write(String text) throws IOException {
        Path file = Files.createTempFile(EachLauncher.temporaryDirectory(call.caller()), "spg99-ca-", ".crt");
        made.add(file);
        // A script may start its tool as another user.
        file.toFile().setReadable(true, false);
        return Files.write(file, text.getBytes(StandardCharsets.ISO_8859_1)).toAbsolutePath();
    }

    @Override
    public synchronized void close() {
        made.forEach(file -> file.toFile().delete());
    }
}
