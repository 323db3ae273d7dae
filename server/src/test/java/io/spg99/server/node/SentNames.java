package io.spg99.server.node;

import com.fasterxml.jackson.annotation.JsonSubTypes;
import com.fasterxml.jackson.databind.BeanDescription;
import com.fasterxml.jackson.databind.JavaType;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.introspect.Annotated;
import com.fasterxml.jackson.databind.introspect.BeanPropertyDefinition;
import io.spg99.base.actor.WireNames;
import java.io.IOException;
import java.io.InputStream;
import java.lang.classfile.ClassFile;
import java.lang.classfile.CodeElement;
import java.lang.classfile.CodeModel;
import java.lang.classfile.instruction.ConstantInstruction;
import java.lang.classfile.instruction.InvokeDynamicInstruction;
import java.lang.classfile.instruction.InvokeInstruction;
import java.lang.constant.ClassDesc;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Lists every name that a message puts on the wire or into the journal, in the lines of {@code sent-names.txt}. The name
 * of a class inside a message is not among them, so such a class may move.
 */
final class SentNames {

    private final ObjectMapper mapper;
    private final SortedSet<String> lines = new TreeSet<>();
    private final Set<Object> seen = new HashSet<>();

    SentNames(ObjectMapper mapper) {
        this.mapper = mapper;
    }

    SortedSet<String> lines() {
        return lines;
    }

    void addMessage(Class<?> type, String manifest) {
        lines.add(line("message " + manifest, namesIn(type)));
    }

    /** Reads the class's code, because some keys are made only for a group or a Gateway that exists at run time. */
    void addServiceKeys(Class<?> type) throws IOException {
        try (InputStream file = type.getResourceAsStream("/" + type.getName().replace('.', '/') + ".class")) {
            ClassFile.of().parse(Objects.requireNonNull(file).readAllBytes()).methods().stream()
                    .flatMap(method -> method.code().stream())
                    .forEach(this::addServiceKeys);
        }
    }

    private void addServiceKeys(CodeModel code) {
        String protocol = "";
        List<String> id = new ArrayList<>();
        for (CodeElement step : code) {
            switch (step) {
                case ConstantInstruction constant
                when constant.constantValue() instanceof ClassDesc type -> {
                    protocol = type.packageName() + "." + type.displayName();
                    id.clear();
                }
                case ConstantInstruction constant when constant.constantValue() instanceof String text -> id.add(text);
                case InvokeDynamicInstruction joined
                when joined.name().equalsString("makeConcatWithConstants") ->
                    id.add(joined.bootstrapArgs().getFirst().toString().replace('\1', '*'));
                case InvokeInstruction call
                when call.name().equalsString("serviceKey") ->
                    lines.add(line("key " + WireNames.wireName(protocol), id));
                default -> {}
            }
        }
    }

    private List<String> namesIn(Class<?> type) {
        if (type.isEnum()) {
            return Stream.of(type.getEnumConstants())
                    .map(constant -> mapper.valueToTree(constant).asText())
                    .toList();
        }
        BeanDescription bean = mapper.getSerializationConfig().introspect(mapper.constructType(type));
        addSubtypes(bean.getClassInfo());
        List<String> names = new ArrayList<>();
        if (bean.findJsonValueAccessor() == null && !type.isInterface()) {
            for (BeanPropertyDefinition field : bean.findProperties()) {
                names.add(field.getName());
                addSubtypes(field.getPrimaryMember());
                addValue(field.getPrimaryType());
            }
        }
        return names;
    }

    private void addSubtypes(Annotated holder) {
        JsonSubTypes subtypes = holder.getAnnotation(JsonSubTypes.class);
        // Each subtype inherits the annotation.
        if (subtypes == null || !seen.add(subtypes)) {
            return;
        }
        for (JsonSubTypes.Type subtype : subtypes.value()) {
            // Jackson sends the name of the class for a subtype that has none of its own.
            String name = subtype.name().isEmpty() ? subtype.value().getName() : subtype.name();
            lines.add(line("subtype " + name, namesIn(subtype.value())));
        }
    }

    private void addValue(JavaType type) {
        Class<?> raw = type.getRawClass();
        if (raw.getName().startsWith("io.spg99.")) {
            List<String> names = seen.add(raw) ? namesIn(raw) : List.of();
            if (!names.isEmpty()) {
                lines.add(line(raw.isEnum() ? "enum" : "value", names));
            }
        } else if (!raw.getName().startsWith("org.apache.pekko.")) {
            type.getBindings().getTypeParameters().forEach(this::addValue);
        }
    }

    private static String line(String subject, Collection<String> names) {
        return names.stream().sorted().map(" "::concat).collect(Collectors.joining("", subject + ":", ""));
    }
}
