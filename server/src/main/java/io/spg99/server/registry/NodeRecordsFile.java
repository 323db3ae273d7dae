package io.spg99.server.registry;

import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.spg99.base.file.DurableFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A node's copy of the {@link NodeRecords}. The names of their fields are part of the format. Its methods block. */
public final class NodeRecordsFile {

    /** The file has this name in the data directory. */
    public static final String NAME = "nodes.json";

    private static final int FORMAT = 1;

    private static final Logger LOG = LoggerFactory.getLogger(NodeRecordsFile.class);

    private static final ObjectMapper JSON = new ObjectMapper()
            .disable(DeserializationFeature.FAIL_ON_UNKNOWN_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_MISSING_CREATOR_PROPERTIES)
            .enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

    private record Content(int format, Map<String, NodeRecords.Entry> nodes) {

        Content {
            if (format != FORMAT) {
                throw new IllegalArgumentException("unknown format: " + format);
            }
            nodes = Map.copyOf(nodes);
        }
    }

    private final Path file;

    NodeRecordsFile(Path dataDirectory) {
        this.file = dataDirectory.resolve(NAME);
    }

    /** A file that cannot be read does not keep the node from starting, because the other nodes have copies. */
    NodeRecords read() {
        if (!Files.exists(file)) {
            return NodeRecords.EMPTY;
        }
        try {
            JsonNode tree = JSON.readTree(file.toFile());
            // The zone is the only field that may be missing.
            for (JsonNode facts : tree.findValues("facts")) {
                if (facts instanceof ObjectNode fields && !fields.has("zone")) {
                    fields.put("zone", "");
                }
            }
            Content content = JSON.treeToValue(tree, Content.class);
            return content == null ? NodeRecords.EMPTY : new NodeRecords(content.nodes());
        } catch (IOException e) {
            LOG.warn("cannot read the list of nodes, so it is fetched from the others: file={} {}", file, e.toString());
            return NodeRecords.EMPTY;
        }
    }

    void write(NodeRecords records) throws IOException {
        DurableFiles.write(file, JSON.writeValueAsBytes(new Content(FORMAT, records.nodes())));
    }
}
