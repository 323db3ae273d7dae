package io.spg99.client.command.cluster;

import io.spg99.base.file.DurableFiles;
import io.spg99.client.api.Api;
import io.spg99.client.api.Server;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;

/** {@code spg99 rotate …}: replaces the platform's own keys. */
public final class RotateCommands {

    private static final String PATH = "/v2/rotation";
    private static final List<String> STEPS = List.of("begin", "switch", "finish");
    private static final Duration PAUSE = Duration.ofMillis(500);
    private static final String TIMEOUT = "Stop waiting for nodes after this long, with exit code 5 (default: 60s).";

    /** Enough digits of a fingerprint to tell two keys apart. */
    private static final int SHOWN_DIGITS = 8;

    private static final String SAVE_KEYS = "Your key file is outdated now: save a new one with 'spg99 backup keys'.";

    private RotateCommands() {}

    public static List<Command> all() {
        return List.of(
                Command.of(
                                "rotate ca",
                                "[STEP]",
                                "Replace the CA: one of the steps begin, switch and finish, or all three.",
                                RotateCommands::ca)
                        .option("--save FILE", "After each step, write the CAs that clients must trust to this file.")
                        .option("--timeout TIME", TIMEOUT)
                        .option("-y, --yes", "Do not ask for confirmation before running all three steps.")
                        .examples("begin --save ca.crt", "switch", "finish"),
                Command.of(
                                "rotate master-key",
                                "",
                                "Replace the key that encrypts the stored passwords.",
                                RotateCommands::masterKey)
                        .option("--timeout TIME", TIMEOUT)
                        .examples(""),
                Command.of("rotate status", "", "Show the keys of each node.", RotateCommands::status)
                        .examples(""));
    }

    private static void masterKey(Call call) {
        String old = call.api().get(PATH).get("master_key").text("fingerprint");
        Json done = complete(call, PATH + "/master-key", Json.object().with("replaces", old));
        call.output()
                .text(
                        "The master key is now %s."
                                .formatted(shortened(done.get("master_key").get("fingerprint"))),
                        done);
        call.say(SAVE_KEYS);
    }

    private static void ca(Call call) throws IOException {
        List<String> steps = call.optionalArgument(0).map(List::of).orElse(STEPS);
        if (!STEPS.containsAll(steps)) {
            throw Failure.wrongCall("STEP must be one of " + String.join(", ", STEPS));
        }
        if (steps.size() > 1) {
            call.confirm("Replace the CA of %s at once? Clients that verify it fail until they have the new one."
                    .formatted(call.serverUrl()));
        }
        Json state = Json.NULL;
        for (String step : steps) {
            if (step.equals("switch")) {
                requireTrust(call);
            }
            state = complete(call, PATH + "/ca", Json.object().with("step", step));
            Optional<String> file = call.value("--save");
            if (file.isPresent()) {
                save(call.caller().directory().resolve(file.get()), trustedCas(call));
            }
        }
        call.output().text(caSummary(state), state);
        if (steps.contains("finish")) {
            call.say(SAVE_KEYS);
        }
    }

    /** After the switch, a client without the new CA could not even finish the rotation. */
    private static void requireTrust(Call call) throws IOException {
        Server server = call.api().server();
        if (server.url().startsWith("https://")
                && server.apiCa().isPresent()
                && !compact(Files.readString(server.apiCa().get())).contains(compact(newest(trustedCas(call))))) {
            throw Failure.failed(("%1$s lacks the new CA, so this command would lose its connection:"
                            + " run 'spg99 rotate ca begin --save %1$s' first")
                    .formatted(server.apiCa().get()));
        }
    }

    private static String newest(String certificates) {
        return certificates.substring(Math.max(0, certificates.lastIndexOf("-----BEGIN")));
    }

    private static String compact(String pem) {
        return pem.replaceAll("\\s", "");
    }

    private static String trustedCas(Call call) {
        Api.Answer answer = call.api().send("GET", "/v2/ca.crt", "");
        if (!answer.good()) {
            throw Failure.failed(call.serverUrl() + " did not send its CA certificate: try again");
        }
        return answer.text();
    }

    /** Running clients may be reading the file, so it is replaced in one step. */
    private static void save(Path file, String text) throws IOException {
        DurableFiles.write(file, text.getBytes(StandardCharsets.UTF_8));
    }

    /** Repeats the request until no node is waited for. The server continues where it stopped. */
    private static Json complete(Call call, String path, Json body) {
        long end = System.nanoTime() + call.patience().toNanos();
        Set<String> said = new HashSet<>();
        while (true) {
            List<String> reasons;
            try {
                Json state = call.api().post(path, body);
                reasons = reasons(state);
                if (reasons.isEmpty()) {
                    return state;
                }
            } catch (Failure e) {
                if (!e.isTemporary()) {
                    throw e;
                }
                reasons = List.of(String.valueOf(e.getMessage()));
            }
            if (System.nanoTime() - end > 0) {
                throw Failure.waitedInVain("the rotation is not complete, and the same command continues it: "
                        + String.join("; ", reasons));
            }
            reasons.stream().filter(said::add).forEach(reason -> call.say("Waiting: " + reason));
            LockSupport.parkNanos(PAUSE.toNanos());
        }
    }

    private static List<String> reasons(Json state) {
        return state.items("waiting_for").stream()
                .map(wait -> wait.text("reason"))
                .toList();
    }

    private static void status(Call call) {
        Json state = call.api().get(PATH);
        if (!call.output().isTable()) {
            call.printOne(state);
            return;
        }
        List<Json> rows = state.items("nodes").stream()
                .map(node -> node.with("master_keys", shortenedAll(node.get("master_keys")))
                        .with("trusted_cas", shortenedAll(node.get("trusted_cas")))
                        .with("issuers", shortenedAll(node.get("issuers"))))
                .toList();
        call.printList(rows, "NODE=name", "MASTER KEYS=master_keys", "TRUSTED CAS=trusted_cas", "ISSUED BY=issuers");
        if (!state.get("master_key").isNull("new_fingerprint")) {
            call.say("The master key is being rotated: run 'spg99 rotate master-key' to finish.");
        }
        call.say(caSummary(state));
        reasons(state).forEach(call::say);
    }

    private static String caSummary(Json state) {
        String ca = shortened(state.get("ca").get("fingerprint"));
        String step = state.text("next_ca_step");
        if (state.get("ca").isNull("new_fingerprint")) {
            return "The CA is %s, and no other is trusted.".formatted(ca);
        }
        return "The CA %s is replacing %s. Next: %sspg99 rotate ca %s"
                .formatted(
                        shortened(state.get("ca").get("new_fingerprint")),
                        ca,
                        step.equals("switch") ? "give ca.crt with both to the clients, and then run " : "",
                        step);
    }

    private static String shortenedAll(Json fingerprints) {
        return fingerprints.items().isEmpty()
                ? "-"
                : fingerprints.items().stream().map(RotateCommands::shortened).collect(Collectors.joining(", "));
    }

    private static String shortened(Json fingerprint) {
        String text = fingerprint.text();
        return text.substring(0, Math.min(SHOWN_DIGITS, text.length()));
    }
}
