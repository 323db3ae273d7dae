package io.spg99.client.command.history;

import io.spg99.client.api.Api;
import io.spg99.client.command.Call;
import io.spg99.client.command.Command;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.MomentArgument;

/** {@code spg99 db diff}. The server compares the schemas. */
public final class DiffCommand {

    private DiffCommand() {}

    public static Command command() {
        return Command.of(
                        "db diff",
                        "TENANT/DB",
                        "Compare a schema with that of the parent, another database or a moment.",
                        DiffCommand::run)
                .option("--against DB", "The old side (default: the parent, or else the database itself).")
                .option("--at MOMENT", "The moment of TENANT/DB: " + MomentArgument.FORMS + ".")
                .option("--against-at MOMENT", "The moment of the old side. Both moments are now by default.")
                .option("--exit-code", "Exit with 3 if the schemas differ. Errors have other codes.")
                .examples("acme/preview", "acme/shop --at '2h ago'", "acme/staging --against shop --exit-code");
    }

    private static void run(Call call) {
        // An unset variable in a CI job must not silently compare with something else.
        if (call.value("--against").filter(String::isBlank).isPresent()) {
            throw Failure.wrongCall("--against needs the name of a database");
        }
        Json answer = call.api()
                .get(Api.query(
                        call.database().path() + "/diff",
                        "against",
                        call.value("--against").orElse(""),
                        "at",
                        moment(call, "--at"),
                        "against_at",
                        moment(call, "--against-at")));
        print(call, answer);
        if (answer.isTrue("truncated")) {
            call.say("The diff is too long, so only its beginning is shown.");
        }
        if (answer.isTrue("identical")) {
            call.say("The schemas are the same.");
        } else if (call.has("--exit-code")) {
            throw Failure.different("the schemas differ");
        }
    }

    private static String moment(Call call, String option) {
        return call.has(option) ? MomentArgument.of(call, option).value() : "";
    }

    private static void print(Call call, Json answer) {
        if (!call.output().isTable()) {
            call.printOne(answer);
            return;
        }
        printText(call, answer.text("diff"));
    }

    /** Prints a diff without control characters, and in colour on a terminal. */
    public static void printText(Call call, String diff) {
        String text = Cells.plainLines(diff);
        call.output().raw(call.caller().colours() ? coloured(text) : text);
    }

    private static String coloured(String diff) {
        return diff.replaceAll("(?m)^-.*", "\033[31m$0\033[0m")
                .replaceAll("(?m)^\\+.*", "\033[32m$0\033[0m")
                .replaceAll("(?m)^@@.*", "\033[36m$0\033[0m");
    }
}
