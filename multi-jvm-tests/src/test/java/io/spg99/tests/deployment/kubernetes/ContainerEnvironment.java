package io.spg99.tests.deployment.kubernetes;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Works out the variables that a kubelet gives to a container of a pod. */
record ContainerEnvironment(ControlPlane plane, JsonNode pod) {

    private static final Pattern REFERENCE = Pattern.compile("\\$\\((\\w+)\\)");
    private static final Pattern LABEL = Pattern.compile("metadata\\.labels\\['(.+)']");

    Map<String, String> variables(JsonNode container) {
        Map<String, String> variables = new TreeMap<>();
        for (JsonNode source : container.path("envFrom")) {
            variables.putAll(
                    source.has("secretRef")
                            ? data("secrets", source.at("/secretRef/name").asText(), false)
                            : data("configmaps", source.at("/configMapRef/name").asText(), false));
        }
        for (JsonNode variable : container.path("env")) {
            String value = variable.has("valueFrom")
                    ? field(variable.requiredAt("/valueFrom/fieldRef/fieldPath").asText())
                    : REFERENCE
                            .matcher(variable.path("value").asText())
                            .replaceAll(found -> Objects.requireNonNull(variables.get(found.group(1))));
            variables.put(variable.path("name").asText(), value);
        }
        return variables;
    }

    private String field(String path) {
        Matcher label = LABEL.matcher(path);
        return label.matches()
                ? pod.at("/metadata/labels").path(label.group(1)).asText()
                : pod.requiredAt("/" + path.replace('.', '/')).asText();
    }

    Map<String, String> data(String kind, String name, boolean optional) {
        var answer =
                plane.api().get(ControlPlane.path(pod.at("/metadata/namespace").asText(), kind + "/" + name));
        if (answer.status() != 200 && !optional) {
            throw new AssertionError("%s needs %s/%s: %s".formatted(Workstation.name(pod), kind, name, answer));
        }
        Map<String, String> data = new TreeMap<>();
        for (Map.Entry<String, JsonNode> entry : answer.body().path("data").properties()) {
            String text = entry.getValue().asText();
            data.put(
                    entry.getKey(),
                    kind.equals("secrets")
                            ? new String(Base64.getDecoder().decode(text), StandardCharsets.UTF_8)
                            : text);
        }
        return data;
    }
}
