package io.spg99.cluster.doctor;

import java.io.IOException;
import java.util.List;

/** One check. It may block: {@link Doctor} gives it a thread and a time limit. */
interface Check {

    /** The word under which its findings are listed. */
    String name();

    List<Finding> run() throws IOException;

    default Finding ok(String message) {
        return new Finding(name(), Finding.Status.OK, message, "");
    }

    default Finding warning(String message, String fix) {
        return new Finding(name(), Finding.Status.WARNING, message, fix);
    }

    default Finding problem(String message, String fix) {
        return new Finding(name(), Finding.Status.PROBLEM, message, fix);
    }
}
