package io.spg99.control.http;

import org.apache.pekko.event.LoggingAdapter;
import org.apache.pekko.http.ParsingErrorHandler;
import org.apache.pekko.http.javadsl.model.HttpResponse;
import org.apache.pekko.http.scaladsl.model.ErrorInfo;
import org.apache.pekko.http.scaladsl.model.StatusCode;
import org.apache.pekko.http.scaladsl.settings.ServerSettings;

/** Answers bytes that are no valid request, and so never reach {@link HttpApi}. Pekko HTTP creates it by its name. */
final class ParseErrors extends ParsingErrorHandler {

    @Override
    public HttpResponse handle(StatusCode status, ErrorInfo info, LoggingAdapter log, ServerSettings settings) {
        log.debug("not a request: status={} reason={}", status.intValue(), info.summary());
        return Responses.error(ApiError.unreadable(status, info.summary()));
    }
}
