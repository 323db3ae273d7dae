package io.spg99.storage.integrity;

import com.fasterxml.jackson.annotation.JsonValue;
import io.spg99.base.message.MessageBounds;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/**
 * One object that is missing or is not what was written.
 *
 * @param object its key in object storage
 * @param files the files of the newest snapshot that cannot be read completely
 * @param relations the tables and indexes to which those files belong; only a repair looks them up
 * @param remedy what a repair did, or why it could do nothing; empty before a repair
 */
public record Damage(
        String object,
        Kind kind,
        String problem,
        Effect effect,
        List<String> files,
        List<String> relations,
        String remedy) {

    /** With this limit, a report fits into one message between nodes. */
    private static final int MOST_NAMES = 20;

    /** A remedy may quote the log of a server. */
    private static final int LONGEST_REMEDY = 1000;

    private static final int LONGEST_PROBLEM = 500;

    /** A repair takes the kinds in this order, because the later ones are rebuilt with the earlier ones. */
    public enum Kind {
        SYSTEM_RECORD,
        BASE_IMAGE,
        PIN,
        LINEAGE,
        WAL_BEGIN,
        WAL,
        MANIFEST,
        ORIGIN,
        RUN_TABLES,
        LAYER,
        COMMITS,
        START_HINT;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What cannot be used while the damage lasts, the worst first. */
    public enum Effect {
        /** A part of the current contents cannot be read. */
        DATA,
        /** The database works, but a recovery from the bucket would lose commits. */
        BACKUP,
        /** Earlier moments of the database cannot be restored. */
        HISTORY,
        /** Nothing is affected, because the object is a copy, has a copy or only saves time. */
        NONE;

        @JsonValue
        public String word() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    public Damage {
        files = List.copyOf(files);
        relations = List.copyOf(relations);
    }

    public static Damage of(String object, Kind kind, String problem, Effect effect) {
        return new Damage(object, kind, problem, effect, List.of(), List.of(), "");
    }

    /** Returns true for a layer or for run tables, which an earlier snapshot may do without. */
    public boolean concernsBlocks() {
        return kind == Kind.LAYER || kind == Kind.RUN_TABLES;
    }

    public Damage withFiles(List<String> paths) {
        return new Damage(object, kind, problem, effect, paths, relations, remedy);
    }

    public Damage withRelations(List<String> names) {
        return new Damage(object, kind, problem, effect, files, names, remedy);
    }

    public Damage withRemedy(String text) {
        return new Damage(object, kind, problem, effect, files, relations, text);
    }

    /** Returns a shorter form for a report. Until then the lists are complete. */
    Damage abbreviated() {
        return new Damage(
                object,
                kind,
                MessageBounds.text(problem, LONGEST_PROBLEM),
                effect,
                first(files),
                first(relations),
                MessageBounds.text(remedy, LONGEST_REMEDY));
    }

    private static List<String> first(List<String> names) {
        return names.size() <= MOST_NAMES + 1
                ? names
                : Stream.concat(
                                names.stream().limit(MOST_NAMES),
                                Stream.of("and %d more".formatted(names.size() - MOST_NAMES)))
                        .toList();
    }
}
