package io.spg99.tests;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.gson.Gson;
import com.google.gson.JsonElement;
import com.google.gson.JsonObject;
import com.google.gson.JsonParser;
import io.kubernetes.client.openapi.models.V1ConfigMap;
import io.kubernetes.client.openapi.models.V1PodDisruptionBudget;
import io.kubernetes.client.openapi.models.V1Secret;
import io.kubernetes.client.openapi.models.V1Service;
import io.kubernetes.client.openapi.models.V1StatefulSet;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.Test;
import org.yaml.snakeyaml.Yaml;

/** The files for Kubernetes, held to the description of its API: unknown fields, missing ones and wrong types are found. */
class KubernetesTest {

    private static final Path FILES = Path.of("..", "distribution", "kubernetes");

    private interface Schema {
        void check(JsonElement object) throws IOException;
    }

    private static final Map<String, Schema> SCHEMAS = Map.of(
            "apps/v1 StatefulSet", V1StatefulSet::validateJsonElement,
            "policy/v1 PodDisruptionBudget", V1PodDisruptionBudget::validateJsonElement,
            "v1 ConfigMap", V1ConfigMap::validateJsonElement,
            "v1 Secret", V1Secret::validateJsonElement,
            "v1 Service", V1Service::validateJsonElement);

    private static List<JsonObject> objects() throws IOException {
        List<JsonObject> objects = new ArrayList<>();
        try (Stream<Path> files = Files.list(FILES)) {
            for (Path file : files.sorted().toList()) {
                for (Object document : new Yaml().loadAll(Files.readString(file))) {
                    objects.add(
                            JsonParser.parseString(new Gson().toJson(document)).getAsJsonObject());
                }
            }
        }
        return objects;
    }

    private static void check(JsonObject object) throws IOException {
        String kind = object.get("apiVersion").getAsString() + " "
                + object.get("kind").getAsString();
        Objects.requireNonNull(SCHEMAS.get(kind), kind).check(object);
    }

    private static Stream<JsonObject> members(JsonObject object, String... path) {
        JsonElement at = object;
        for (String name : path) {
            at = at.getAsJsonObject().get(name);
        }
        return StreamSupport.stream(at.getAsJsonArray().spliterator(), false).map(JsonElement::getAsJsonObject);
    }

    private static String name(JsonObject object) {
        return object.getAsJsonObject("metadata").get("name").getAsString();
    }

    @Test
    void everyFileIsAsKubernetesDescribesIt() throws IOException {
        List<JsonObject> objects = objects();
        assertTrue(objects.size() > 10);
        for (JsonObject object : objects) {
            check(object);
        }
        JsonObject wrong = objects.getFirst();
        wrong.getAsJsonObject("spec").addProperty("replica", 2);
        assertThrows(IllegalArgumentException.class, () -> check(wrong));
    }

    @Test
    void whatStatefulSetsReferToIsThere() throws IOException {
        Set<String> named = new TreeSet<>();
        Set<String> there = new TreeSet<>();
        for (JsonObject object : objects()) {
            there.add(name(object));
            if (object.get("kind").getAsString().equals("StatefulSet")) {
                named.add(object.getAsJsonObject("spec").get("serviceName").getAsString());
                members(object, "spec", "template", "spec", "volumes").forEach(volume -> {
                    if (volume.has("configMap")) {
                        named.add(
                                volume.getAsJsonObject("configMap").get("name").getAsString());
                    }
                    if (volume.has("secret")) {
                        named.add(volume.getAsJsonObject("secret")
                                .get("secretName")
                                .getAsString());
                    }
                });
            }
        }
        named.removeAll(there);
        assertEquals(Set.of(), named);
    }
}
