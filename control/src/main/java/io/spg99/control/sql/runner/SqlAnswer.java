package io.spg99.control.sql.runner;

import com.fasterxml.jackson.core.JsonProcessingException;
import io.spg99.lifecycle.model.ApiJson;
import io.spg99.pgwire.BackendMessage.Report;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.pekko.util.ByteString;
import org.apache.pekko.util.ByteStringBuilder;

/** Collects the answer to one request, within the limits for its size and for the memory of all requests. */
final class SqlAnswer {

    /** A loop can raise any number of notices. */
    private static final int MAX_NOTICES = 200;

    /** Notices may take a tenth of the answer, so that they leave room for the results. */
    private static final int NOTICES_SHARE = 10;

    private final SqlWork.Form form;
    private final SqlSettings settings;
    private final SqlSlots.Slot slot;
    private final SqlResults results = new SqlResults();
    private final List<ByteString> notices = new ArrayList<>();

    /** The size of the complete results and the notices. */
    private long bytes;

    private long reservedBytes;
    private long noticeBytes;
    private long omittedNotices;

    SqlAnswer(SqlWork.Form form, SqlSettings settings, SqlSlots.Slot slot) {
        this.form = form;
        this.settings = settings;
        this.slot = slot;
    }

    SqlResults results() {
        return results;
    }

    /**
     * Makes room for a result that is still growing.
     *
     * @return the limit that it would exceed, if any
     */
    Optional<SqlFailure> reserve(long resultBytes) {
        long needed = bytes + resultBytes;
        if (needed > settings.maxAnswerBytes()) {
            return Optional.of(SqlFailure.tooLarge(settings));
        }
        if (needed > reservedBytes) {
            if (!slot.hold(needed - reservedBytes)) {
                return Optional.of(SqlFailure.NO_MEMORY);
            }
            reservedBytes = needed;
        }
        return Optional.empty();
    }

    /** Counts a complete result. It is never refused, because its statement may already be committed. */
    void count(ByteString result) {
        bytes += result.size();
    }

    /** Only the answer to a script has notices. One that does not fit is left out, and fails no statement. */
    void notice(Report notice) {
        if (!form.isScript()) {
            return;
        }
        if (omittedNotices == 0 && notices.size() < MAX_NOTICES) {
            ByteString json = json(SqlErrors.json(notice, 0));
            if (noticeBytes + json.size() <= settings.maxAnswerBytes() / NOTICES_SHARE
                    && reserve(json.size()).isEmpty()) {
                notices.add(json);
                noticeBytes += json.size();
                bytes += json.size();
                return;
            }
        }
        omittedNotices++;
    }

    SqlOutcome succeeded() {
        return new SqlOutcome.Answered(
                form.isList() ? list(ByteString.fromString("null")) : labelled().getFirst(), Optional.empty());
    }

    /**
     * A script that has results is answered with them after any failure, because its client must learn what was done.
     */
    SqlOutcome failed(SqlFailure failure) {
        if (failure.refusal().isPresent() && (!form.isScript() || results.isEmpty())) {
            return failure.refusal().get();
        }
        return form.isScript()
                ? new SqlOutcome.Answered(
                        list(json(failure.error())), Optional.of(failure.error().getOrDefault("code", "SqlError")))
                : new SqlOutcome.Failed(failure.error());
    }

    private List<ByteString> labelled() {
        return results.json(form.isScript());
    }

    private ByteString list(ByteString error) {
        ByteStringBuilder json = new ByteStringBuilder();
        json.append(ByteString.fromString("{\"results\":"));
        appendArray(json, labelled());
        if (form.isScript()) {
            json.append(ByteString.fromString(",\"notices\":"));
            appendArray(json, allNotices());
            json.append(ByteString.fromString(",\"error\":")).append(error);
        }
        return json.append(ByteString.fromString("}")).result();
    }

    private List<ByteString> allNotices() {
        List<ByteString> all = new ArrayList<>(notices);
        if (omittedNotices > 0) {
            String message = omittedNotices + " more notices were left out of this answer";
            all.add(json(SqlErrors.json(new Report(false, Map.of('V', "NOTICE", 'C', "00000", 'M', message)), 0)));
        }
        return all;
    }

    private static void appendArray(ByteStringBuilder json, List<ByteString> values) {
        json.putByte((byte) '[');
        for (int i = 0; i < values.size(); i++) {
            if (i > 0) {
                json.putByte((byte) ',');
            }
            json.append(values.get(i));
        }
        json.putByte((byte) ']');
    }

    private static ByteString json(Map<String, String> report) {
        try {
            return ByteString.fromArrayUnsafe(ApiJson.MAPPER.writeValueAsBytes(report));
        } catch (JsonProcessingException e) {
            throw new IllegalStateException("a report was not written as JSON", e);
        }
    }
}
