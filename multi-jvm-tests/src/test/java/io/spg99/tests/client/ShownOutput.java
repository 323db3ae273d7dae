package io.spg99.tests.client;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** What a page of the guide shows as the output of a block. In its text, "…" stands for any part that is left out. */
record ShownOutput(String text) {

    /** What differs between two runs, and the word that replaces it on both sides before they are compared. */
    private static final List<Map.Entry<String, String>> VARYING = List.of(
            Map.entry("\\d{4}-\\d\\d-\\d\\d[T ]\\d\\d:\\d\\d(:\\d\\d(\\.\\d+)?)?Z?", "<time>"),
            Map.entry("\\b[0-9A-F]+/[0-9A-F]{2,8}\\b", "<lsn>"),
            Map.entry("\\btnt_[a-z0-9]+", "<user>"),
            Map.entry("127\\.0\\.0\\.1:\\d+", "<address>"),
            Map.entry("-{4,}", "----"),
            Map.entry("[ \t]+", " "),
            Map.entry(" ?\n\\s*", "\n"));

    /** Other lines may come before and after, such as the notice that a busy machine is slow to wake a database. */
    boolean isPartOf(String printed) {
        String pattern = Arrays.stream(normalized(text).split("\\s*…\\s*", -1))
                .map(Pattern::quote)
                .collect(Collectors.joining(".*", "(?sm)^", "$"));
        return Pattern.compile(pattern).matcher(normalized(printed)).find();
    }

    private static String normalized(String output) {
        String result = output.strip();
        for (Map.Entry<String, String> varying : VARYING) {
            result = result.replaceAll(varying.getKey(), varying.getValue());
        }
        return result;
    }
}
