package io.spg99.client.command.transfer;

import io.spg99.client.command.Command;
import io.spg99.client.command.Watch;
import io.spg99.client.option.MomentArgument;
import io.spg99.client.option.SettingOptions;

/** Declares {@code db import}, {@code db cutover} and {@code db export}. Their actions are lambdas, because a method
 * reference would load its class at the start of every command. */
public final class TransferCommands {

    private TransferCommands() {}

    public static Command importCommand() {
        return SettingOptions.addTo(Command.of(
                                "db import",
                                "TENANT/DB",
                                "Copy a PostgreSQL database into a new database.",
                                call -> ImportCommand.run(call))
                        .option("--from SOURCE", "A dump file or a connection string; env:NAME or - reads the string.")
                        .option("--check", "Change nothing, and list what will not carry over.")
                        .option("--follow", "Then follow the source until 'db cutover'. Run it again to see the lag.")
                        .option(
                                "--postgres VERSION",
                                "Its major version (default: the platform's, or a newer source's).")
                        .option("--verify HOW", "Compare checksums (default), or only counts, which is faster.")
                        .option("--accept LIST", "Import despite these differences, which a blocker has named.")
                        .option("--jobs N", "How many tables are copied at a time (default: 2 to 4, by the CPUs).")
                        .option("--exclude-schema LIST", "The schemas to leave out, with commas.")
                        .option("--exclude-extension LIST", "The extensions to leave out, with commas."))
                .examples(
                        "acme/shop --from postgres://app@db.example.com/shop --check",
                        "acme/shop --from env:DATABASE_URL --size L2",
                        "acme/shop --from shop.sql.gz");
    }

    public static Command cutoverCommand() {
        return Watch.always(Command.of(
                                "db cutover",
                                "TENANT/DB",
                                "Finish 'db import --follow' once its source is unused.",
                                call -> FollowCommands.cutover(call))
                        .option("--check", "Only compare all tables with the source, which may be in use.")
                        .option("--abort", "Give up instead: stop following, and clean the source.")
                        .option("--ignore-roles LIST", "Do not wait for clients of these roles, which never write.")
                        .option("--from SOURCE", "Reach the source with this connection string, not the import's."))
                .examples("acme/shop --check", "acme/shop", "acme/shop --abort");
    }

    public static Command exportCommand() {
        return Watch.always(Command.of(
                                "db export",
                                "TENANT/DB FILE",
                                "Write a dump of a database, as it is now or was earlier.",
                                call -> ExportCommand.run(call))
                        .option("--at MOMENT", "The moment to dump: " + MomentArgument.FORMS + " (default: now).")
                        .option("--force", "Replace FILE if it exists.")
                        .option("--size SIZE", "The size of the temporary branch that is dumped (default: L1)."))
                .examples("acme/shop shop.dump", "acme/shop before.dump --at '2h ago'");
    }
}
