package io.spg99.control.openapi;

import com.fasterxml.jackson.databind.JsonNode;
import io.spg99.lifecycle.model.ApiJson;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import org.apache.pekko.util.ByteString;

/** The description of the API, with the declared settings of a database in its schemas. */
public final class OpenApi {

    public static final ByteString DOCUMENT = withSettings("openapi.json");

    private OpenApi() {}

    private static ByteString withSettings(String name) {
        try (InputStream in = OpenApi.class.getResourceAsStream(name)) {
            if (in == null) {
                throw new IllegalStateException(name + " is missing from the program");
            }
            JsonNode document = ApiJson.MAPPER.readTree(in);
            SettingSchemas.addTo(document);
            return ByteString.fromArray(
                    ApiJson.MAPPER.writerWithDefaultPrettyPrinter().writeValueAsBytes(document));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
