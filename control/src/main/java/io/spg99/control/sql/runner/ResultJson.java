package io.spg99.control.sql.runner;

import com.fasterxml.jackson.core.JsonGenerator;
import io.netty.buffer.ByteBuf;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.pgwire.BackendMessage.Field;
import io.spg99.pgwire.BackendMessage.Row;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.apache.pekko.util.ByteString;

/** Writes one statement's result as JSON while it arrives, and keeps only that text. */
final class ResultJson {

    /** Matches a command tag: the command, the OID for INSERT, and the number of rows. */
    private static final Pattern TAG = Pattern.compile("(?<command>[^0-9]*?)( (?<oid>\\d+))?( (?<rows>\\d+))?");

    // The OIDs of the types whose text is a JSON value.
    private static final int BOOL = 16;
    private static final int INT2 = 21;
    private static final int INT4 = 23;
    private static final int JSON = 114;
    private static final int FLOAT4 = 700;
    private static final int FLOAT8 = 701;
    private static final int JSONB = 3802;

    private final SqlWork.Form form;
    private final ByteArrayOutputStream out = new ByteArrayOutputStream();
    private final JsonGenerator json;
    private List<Field> fields = List.of();
    private boolean hasFields;
    private int rows;
    /** The rows that the statement produced beyond those that are shown; empty if it did not reach the row limit. */
    private OptionalLong skippedRows = OptionalLong.empty();

    ResultJson(SqlWork.Form form) {
        this.form = form;
        try {
            this.json = ApiJson.MAPPER.createGenerator(out);
            json.writeStartObject();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the number of bytes written so far. */
    int size() {
        return out.size() + json.getOutputBuffered();
    }

    void fields(List<Field> described) throws IOException {
        fields = described;
        hasFields = true;
        json.writeArrayFieldStart("fields");
        for (Field field : described) {
            json.writeStartObject();
            json.writeStringField("name", field.name());
            json.writeNumberField("dataTypeID", Integer.toUnsignedLong(field.type()));
            json.writeNumberField("tableID", Integer.toUnsignedLong(field.table()));
            json.writeNumberField("columnID", field.column());
            json.writeNumberField("dataTypeSize", field.typeSize());
            json.writeNumberField("dataTypeModifier", field.typeModifier());
            json.writeStringField("format", "text");
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("rows");
    }

    void row(Row row) throws IOException {
        rows++;
        if (form.arrayMode()) {
            json.writeStartArray();
        } else {
            json.writeStartObject();
        }
        for (Field field : fields) {
            if (!form.arrayMode()) {
                json.writeFieldName(field.name());
            }
            Optional<ByteBuf> value = row.value();
            if (value.isEmpty()) {
                json.writeNull();
            } else {
                write(field.type(), value.get().toString(StandardCharsets.UTF_8));
            }
        }
        if (form.arrayMode()) {
            json.writeEndArray();
        } else {
            json.writeEndObject();
        }
    }

    /** Numbers that JavaScript would round stay text. */
    private void write(int type, String text) throws IOException {
        if (form.rawText()) {
            json.writeString(text);
            return;
        }
        switch (type) {
            case BOOL -> json.writeBoolean(text.equals("t"));
            case INT2, INT4, JSON, JSONB -> json.writeRawValue(text);
            case FLOAT4, FLOAT8 -> {
                if (Double.isFinite(Double.parseDouble(text))) {
                    json.writeRawValue(text);
                } else {
                    json.writeString(text);
                }
            }
            default -> json.writeString(text);
        }
    }

    /** @param moveTag the command tag of the MOVE that skipped the remaining rows */
    void skipped(String moveTag) {
        skippedRows = OptionalLong.of(Long.parseLong(moveTag.substring(moveTag.indexOf(' ') + 1)));
    }

    /**
     * @param tag PostgreSQL's command tag
     * @param nanos the statement's duration
     */
    ByteString end(String tag, long nanos) throws IOException {
        if (!hasFields) {
            fields(List.of());
        }
        json.writeEndArray();
        Matcher parts = TAG.matcher(tag);
        String command = parts.matches() ? parts.group("command") : "";
        // The command is one word, as in node-postgres.
        json.writeStringField("command", form.isScript() ? command : command.split(" ", 2)[0]);
        Optional<String> count = command.isEmpty()
                ? Optional.empty()
                : Optional.ofNullable(parts.group("rows")).or(() -> Optional.ofNullable(parts.group("oid")));
        if (count.isPresent()) {
            // The tag of a statement that was executed in steps counts only the rows of the last step.
            json.writeNumberField(
                    "rowCount", skippedRows.isPresent() ? rows + skippedRows.getAsLong() : Long.parseLong(count.get()));
        } else {
            json.writeNullField("rowCount");
        }
        json.writeBooleanField("rowAsArray", form.arrayMode());
        if (form.isScript()) {
            json.writeBooleanField("truncated", skippedRows.orElse(0) > 0);
            json.writeNumberField("milliseconds", nanos / 1e6);
        }
        json.writeEndObject();
        json.close();
        return ByteString.fromArrayUnsafe(out.toByteArray());
    }
}
