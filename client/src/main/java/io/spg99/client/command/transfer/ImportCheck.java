package io.spg99.client.command.transfer;

import io.spg99.client.command.Call;
import io.spg99.client.io.Cells;
import io.spg99.client.io.Failure;
import io.spg99.client.io.Json;
import io.spg99.client.option.SettingOptions;
import io.spg99.client.postgres.MajorVersions;
import io.spg99.client.postgres.TransferFailure;
import io.spg99.client.transfer.Import;
import io.spg99.client.transfer.ImportFinding;
import io.spg99.client.transfer.TransferSource;
import io.spg99.settings.DatabaseSetting;
import io.spg99.settings.SortOrder;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** {@code db import --check}: finds and prints what will not carry over. */
final class ImportCheck {

    private ImportCheck() {}

    /** Returns the findings for the database that the call would create. */
    static List<ImportFinding> findings(Call call, TransferSource source) {
        Optional<String> locale = Optional.of(SettingOptions.read(call).get(DatabaseSetting.LOCALE.field()))
                .filter(given -> !given.isNull())
                .map(given -> DatabaseSetting.isReset(given.text()) ? SortOrder.CODE_POINTS : given.text());
        Optional<Integer> sourceVersion = source.version();
        int major = ImportApi.chosenVersion(call).orElse(MajorVersions.BUNDLED);
        List<ImportFinding> findings = new ArrayList<>();
        try {
            ImportApi platform = new ImportApi(call);
            findings.addAll(Import.checkName(platform));
            major = platform.versionFor(sourceVersion);
        } catch (TransferFailure e) {
            findings.add(new ImportFinding(ImportFinding.Severity.BLOCKER, "version", e.getMessage() + ".", ""));
        } catch (Failure e) {
            // A source can be checked before there is a platform.
            findings.add(new ImportFinding(
                    ImportFinding.Severity.NOTE,
                    "name",
                    "The platform was not asked whether the name is free.",
                    e.getMessage() + "."));
        }
        findings.addAll(Import.check(source, locale, major));
        return findings;
    }

    /** @throws Failure if a finding is a blocker */
    static void print(Call call, String source, List<ImportFinding> findings) {
        if (call.output().isTable()) {
            for (ImportFinding finding : findings) {
                call.output()
                        .raw("%-8s %-12s %s\n"
                                .formatted(finding.severity().word(), finding.kind(), Cells.plain(finding.message())));
                if (!finding.advice().isEmpty()) {
                    call.output().raw(" ".repeat(22) + Cells.plain(finding.advice()) + "\n");
                }
            }
        } else {
            call.printList(findings.stream()
                    .map(finding -> Json.object()
                            .with("severity", finding.severity().word())
                            .with("kind", finding.kind())
                            .with("message", finding.message())
                            .with("advice", finding.advice()))
                    .toList());
        }
        if (findings.stream().anyMatch(ImportFinding::blocks)) {
            throw Failure.failed(
                    "%s cannot be imported until its blockers are removed; nothing was changed".formatted(source));
        }
        call.say("%s has no blockers. Nothing was changed.".formatted(source));
    }
}
