package io.spg99.server.machine;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.DurableFiles;
import io.spg99.base.input.UserError;
import io.spg99.control.node.JoinToken;
import io.spg99.operations.files.KeyPaths;
import io.spg99.operations.pki.CaFiles;
import io.spg99.operations.pki.PlatformPki;
import io.spg99.operations.pki.SigningRequest;
import io.spg99.operations.rotation.MasterKeyFiles;
import io.spg99.operations.rotation.StoredMasterKey;
import io.spg99.server.control.AdminAccess;
import io.spg99.server.directory.NodeDirectory;
import io.spg99.server.settings.NodeRole;
import io.spg99.server.settings.RoleCertificates;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * {@code spg99 join}: adds a machine to an existing platform, once, before its node first runs. The machine's private
 * keys never leave it.
 */
public final class MachineJoin {

    private static final ObjectMapper JSON = new ObjectMapper();

    /** The files of the Debian package. */
    private static final Path SERVICE = Path.of("/usr/lib/systemd/system/spg99.service");

    private static final Path SERVICE_CONFIG = Path.of("/etc/spg99/node.conf");

    private final NodeFile file;
    private final NodeDirectory directory;

    private MachineJoin(NodeFile file, NodeDirectory directory) {
        this.file = file;
        this.directory = directory;
    }

    /**
     * Joins the platform.
     *
     * @param config the file of {@code --config}
     * @param word the token that {@code spg99 token create} has printed
     * @throws UserError if the user must change something first
     */
    public static void run(Path config, String word, Consumer<String> say) throws IOException {
        NodeFile file = NodeFile.read(config);
        JoinToken token = JoinToken.parse(word)
                .orElseThrow(() -> new UserError(
                        "the token is invalid or incomplete: copy the whole output of 'spg99 token create'"));
        join(file, token.word(), List.of(token.fingerprint()), new JoinClient(token)::join);
        say.accept("%s has joined with the roles %s. To start it: %s"
                .formatted(file.name(), String.join(", ", file.roleWords()), startCommand(config)));
    }

    private static String startCommand(Path config) {
        boolean isOfService = config.toAbsolutePath().normalize().equals(SERVICE_CONFIG) && Files.exists(SERVICE);
        return isOfService ? "systemctl enable --now spg99" : "spg99 node --config " + config;
    }

    /** Sends an application to a control node, and returns its answer. */
    @FunctionalInterface
    interface Platform {
        JsonNode admit(JsonNode application) throws IOException;
    }

    /** @param authorities the fingerprints of the platform's CAs */
    static void join(NodeFile file, String token, List<String> authorities, Platform platform) throws IOException {
        try (NodeDirectory.Locked locked = NodeDirectory.lock(file.data())) {
            new MachineJoin(file, NodeDirectory.open(locked, false)).apply(token, authorities, platform);
        }
    }

    private void apply(String token, List<String> authorities, Platform platform) throws IOException {
        if (PlatformPki.isIn(directory.pki())
                && Collections.disjoint(new CaFiles(directory.pki()).trusted(), authorities)) {
            throw new UserError(("%s belongs to a node of another platform, or to one that has missed a rotation of the"
                            + " CA: name another directory with spg99.node.data")
                    .formatted(directory.root()));
        }
        Map<String, SigningRequest> requests = new TreeMap<>();
        for (String name : RoleCertificates.names(file.roles())) {
            requests.put(name, SigningRequest.makeFor(file.name()));
        }
        save(requests, platform.admit(application(token, requests)));
    }

    private ObjectNode application(String token, Map<String, SigningRequest> requests) {
        ObjectNode body = JSON.createObjectNode().put("token", token).put("host", file.advertise());
        file.gatewayHost().ifPresent(host -> body.put("gateway_host", host));
        body.set("roles", JSON.valueToTree(file.roleWords()));
        body.set("requests", JSON.valueToTree(SigningRequest.texts(requests)));
        return body;
    }

    /** Saves the CA last, because its presence shows that the node has joined. */
    private void save(Map<String, SigningRequest> requests, JsonNode papers) throws IOException {
        Path pki = directory.pki();
        DurableFiles.createPrivateDirectory(pki);
        for (Map.Entry<String, SigningRequest> request : requests.entrySet()) {
            String name = request.getKey();
            request.getValue().save(pki, name, text(papers.path("certificates"), name));
        }
        for (String name : RoleCertificates.names(NodeRole.OF_NODES)) {
            if (!requests.containsKey(name) && !name.equals(PlatformPki.GATEWAY_SERVER)) {
                // It is from an earlier join and may be revoked. A control node issues a new one if it needs it.
                Files.deleteIfExists(PlatformPki.files(pki, name).certificate());
            }
        }
        directory.keep(KeyPaths.SYSTEM_TIMELINE, HexFormat.of().parseHex(text(papers, "system_timeline")));
        directory.enterRecovery(papers.path("recovery").asInt());
        boolean isControl = file.roles().contains(NodeRole.CONTROL);
        if (isControl) {
            new MasterKeyFiles(directory.root()).join(StoredMasterKey.parse(text(papers, "master_key")));
            directory.keepApiKey(text(papers, "api_key"));
            AdminAccess.requireCatalog(directory.root());
        }
        PlatformPki.adopt(pki, text(papers, "ca"), isControl ? Optional.of(text(papers, "ca_key")) : Optional.empty());
    }

    private static String text(JsonNode papers, String field) throws IOException {
        String text = papers.path(field).asText();
        if (text.isEmpty()) {
            throw new IOException(
                    "the platform's answer lacks a field, so check that it runs the same version: field=" + field);
        }
        return text;
    }
}
