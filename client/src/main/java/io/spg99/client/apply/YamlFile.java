package io.spg99.client.apply;

import io.spg99.client.io.Failure;
import io.spg99.client.io.TextInput;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.composer.Composer;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;
import org.yaml.snakeyaml.resolver.Resolver;

/**
 * Reads YAML as people type it: with tabs, a byte order mark and Windows line ends. The nodes know their lines. In a
 * mapping, the keys are unique texts, and a merge key is replaced with the pairs that it stands for.
 */
final class YamlFile {

    static final int MAX_BYTES = 16 << 20;

    /** The most common width of a tab in editors. Any width works if a file uses tabs consistently. */
    private static final int TAB = 8;

    private static final Pattern INDENTED_WITH_SPACES = Pattern.compile(" ++[^#].*");
    private static final Pattern INDENTED_WITH_TAB = Pattern.compile(" *+\t\\s*+[^#].*");

    private YamlFile() {}

    /** Returns empty if the file has no content. */
    static Optional<Node> read(byte[] file) {
        // Text from a web page has no-break spaces, which YAML does not treat as spaces. A value can have one as an
        // escape.
        String text = spaced(TextInput.decode(file, MAX_BYTES).replace('\u00A0', ' '));
        // The BoundedParser has its own limits, which allow any number of small aliases.
        LoaderOptions options = new LoaderOptions();
        options.setMaxAliasesForCollections(Integer.MAX_VALUE);
        options.setCodePointLimit(Integer.MAX_VALUE);
        try {
            return Optional.ofNullable(new MergingComposer(text, options).getSingleNode());
        } catch (MarkedYAMLException e) {
            String problem = e.getProblem() == null ? "it cannot be read" : e.getProblem();
            throw e.getProblemMark() == null
                    ? Failure.failed(problem)
                    : wrong(e.getProblemMark().getLine() + 1, problem);
        } catch (YAMLException e) {
            throw Failure.failed(String.valueOf(e.getMessage()));
        }
    }

    /** The library's own merging would drop a key that is given twice, without an error. */
    private static final class MergingComposer extends Composer {

        MergingComposer(String text, LoaderOptions options) {
            super(new BoundedParser(text, options), new Resolver(), options);
        }

        @Override
        protected Node composeMappingNode(@Nullable String anchor) {
            MappingNode map = (MappingNode) super.composeMappingNode(anchor);
            map.setValue(merged(map.getValue()));
            return map;
        }
    }

    /** A mapping's own key wins over a merged one, and the key of an earlier alias over that of a later one. */
    private static List<NodeTuple> merged(List<NodeTuple> own) {
        Map<String, Node> keys = new HashMap<>();
        for (NodeTuple pair : own) {
            Node key = pair.getKeyNode();
            Node first = keys.put(text(key), key);
            if (first != null) {
                String advice = isMerge(pair) ? "; write <<: [*one, *other]" : "";
                throw wrong(
                        line(key), "'%s' is given twice, first in line %d%s".formatted(text(key), line(first), advice));
            }
        }
        List<NodeTuple> all = new ArrayList<>(own.size());
        for (NodeTuple pair : own) {
            if (isMerge(pair)) {
                for (NodeTuple shared : sharedPairs(pair)) {
                    if (keys.putIfAbsent(text(shared.getKeyNode()), shared.getKeyNode()) == null) {
                        all.add(shared);
                    }
                }
            } else {
                all.add(pair);
            }
        }
        return all;
    }

    private static boolean isMerge(NodeTuple pair) {
        return pair.getKeyNode().getTag().equals(Tag.MERGE);
    }

    private static List<NodeTuple> sharedPairs(NodeTuple merge) {
        List<NodeTuple> pairs = new ArrayList<>();
        for (Node source :
                merge.getValueNode() instanceof SequenceNode list ? list.getValue() : List.of(merge.getValueNode())) {
            if (!(source instanceof MappingNode map)) {
                throw wrong(line(merge.getKeyNode()), "<< takes the alias of a map, such as *plan, or a list of them");
            }
            pairs.addAll(map.getValue());
        }
        return pairs;
    }

    /** Replaces tabs with spaces, because YAML allows no tabs. A value can have one as an escape. */
    private static String spaced(String text) {
        if (text.indexOf('\t') < 0) {
            return text;
        }
        // In JSON, indentation has no meaning.
        boolean needsSpaces =
                !text.stripLeading().startsWith("{") && text.lines().anyMatch(INDENTED_WITH_SPACES.asMatchPredicate());
        StringBuilder spaced = new StringBuilder();
        int number = 0;
        for (String line : (Iterable<String>) text.lines()::iterator) {
            number++;
            if (needsSpaces && INDENTED_WITH_TAB.matcher(line).matches()) {
                throw wrong(number, "it is indented with a tab, other lines with spaces: use one of them");
            }
            int start = spaced.length();
            for (int i = 0; i < line.length(); i++) {
                char c = line.charAt(i);
                spaced.repeat(c == '\t' ? ' ' : c, c == '\t' ? TAB - (spaced.length() - start) % TAB : 1);
                if (spaced.length() > 2 * MAX_BYTES) {
                    throw wrong(number, "the file has too many tabs: indent it with spaces");
                }
            }
            spaced.append('\n');
        }
        return spaced.toString();
    }

    static boolean isNothing(Node node) {
        return node.getTag().equals(Tag.NULL);
    }

    static String text(Node node) {
        if (node instanceof ScalarNode scalar) {
            return scalar.getValue();
        }
        throw wrong(line(node), "expected a single value");
    }

    static boolean flag(String field, Node node) {
        if (!node.getTag().equals(Tag.BOOL)) {
            throw wrong(line(node), field + " must be true or false");
        }
        return text(node).matches("(?i)true|yes|on");
    }

    static int line(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    static Failure wrong(int line, String problem) {
        return Failure.failed("line %d: %s".formatted(line, problem));
    }
}
