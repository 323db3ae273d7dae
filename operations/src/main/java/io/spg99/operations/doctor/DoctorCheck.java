package io.spg99.operations.doctor;

import java.io.IOException;
import java.util.List;

/** One check. It may block: {@link Doctor} gives it a thread and a time limit. */
interface DoctorCheck {

    /** The word under which its findings are listed. */
    String name();

    List<CheckResult> run() throws IOException;

    default CheckResult ok(String message) {
        return new CheckResult(name(), CheckResult.Status.OK, message, "");
    }

    default CheckResult warning(String message, String fix) {
        return new CheckResult(name(), CheckResult.Status.WARNING, message, fix);
    }

    default CheckResult problem(String message, String fix) {
        return new CheckResult(name(), CheckResult.Status.PROBLEM, message, fix);
    }
}
