package io.spg99.pageserver.integrity;

import io.spg99.postgres.wal.TimelineId;
import io.spg99.snapshot.damage.ObjectFormats;
import io.spg99.snapshot.damage.ObjectFormats.Problem;
import io.spg99.snapshot.origin.SealedLogins;
import io.spg99.snapshot.pages.Basebackup;
import io.spg99.snapshot.pages.PageKeys;
import io.spg99.storage.integrity.Damage;
import io.spg99.storage.integrity.Damage.Effect;
import io.spg99.storage.integrity.Damage.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** Checks the base image, and the objects that only make a start faster. */
final class StartFilesCheck {

    private StartFilesCheck() {}

    static void image(VerificationPass pass, String image) throws IOException {
        String original = "images/" + image + ".tar.zst";
        String copy = original + ".copy";
        if (pass.readsAll()) {
            pass.count(copy);
        }
        if (!pass.isUnread(original)) {
            return;
        }
        Optional<String> ofOriginal = checkImage(pass, original);
        Optional<String> ofCopy = checkImage(pass, copy);
        if (ofOriginal.isEmpty() && ofCopy.isEmpty()) {
            pass.markIntact(original);
        }
        ofOriginal.ifPresent(problem -> reportImage(pass, original, problem, copy, ofCopy.isEmpty()));
        ofCopy.ifPresent(problem -> reportImage(pass, copy, problem, original, ofOriginal.isEmpty()));
    }

    private static Optional<String> checkImage(VerificationPass pass, String key) throws IOException {
        if (pass.readsAll()) {
            return pass.check(key, ObjectFormats.COMPRESSED).map(Problem::text);
        }
        return pass.bucket().exists(key) ? Optional.empty() : Optional.of(ObjectFormats.MISSING);
    }

    private static void reportImage(
            VerificationPass pass, String key, String problem, String twin, boolean twinIsIntact) {
        pass.report(
                Damage.of(key, Kind.BASE_IMAGE, problem, twinIsIntact ? Effect.NONE : Effect.DATA),
                tools -> twinIsIntact
                        ? tools.restore(key, twin)
                        : "the image and its copy are both damaged, and a new image would differ");
    }

    /** A timeline need not have any of these objects, so a missing one is no damage. */
    static void hints(VerificationPass pass, TimelineId timeline) throws IOException {
        hints(pass, PageKeys.shutdownStates(timeline), ObjectFormats.COMPRESSED);
        hints(pass, PageKeys.prewarmLists(timeline), ObjectFormats.COMPRESSED);
        hints(pass, PageKeys.startObjects(timeline), (key, bytes) -> Basebackup.decode(bytes));
        // The catalog has taken these logins before the timeline was used.
        hints(pass, SealedLogins.key(timeline), ObjectFormats.LOGINS);
    }

    private static void hints(VerificationPass pass, String prefix, ObjectFormats.Format format) throws IOException {
        for (String key : pass.readsAll() ? pass.bucket().list(prefix) : List.<String>of()) {
            pass.checkIfPresent(key, format)
                    .ifPresent(problem -> pass.report(Damage.of(key, Kind.START_HINT, problem, Effect.NONE), tools -> {
                        tools.objects().delete(key);
                        return "deleted, because the database can start without it";
                    }));
        }
    }
}
