package io.spg99.settings;

/** What a {@link DatabaseSetting} declares besides its type and its default. */
public sealed interface Rule {

    enum Trait implements Rule {
        /** A new branch gets its parent's value, unless the request names another. */
        INHERITED,
        /** A branch key may set it. All other settings are closed to these keys. */
        FOR_BRANCH_KEYS,
        /** The setting protects other tenants, so a key of one tenant cannot raise it. */
        TENANTS_ONLY_LOWER,
        /** The setting is chosen at creation and never changes. A branch always has its parent's value. */
        FIXED,
        /** The {@link Guard} applies to turning the setting on, also in a new database, and not to turning it off. */
        GUARDED_WHEN_ON
    }

    /**
     * Lowering the value of an existing database, or turning it off, needs {@code permission}.
     *
     * @param effect what that change does, such as "drops all slots"
     */
    record Guard(String permission, String effect) implements Rule {}

    /**
     * Raising the value of an existing database, or turning it on, lets clients do more with it. So it needs the
     * permission that reads credentials, which each creation needs anyway.
     *
     * @param effect what that change does, such as "admits more addresses"
     */
    record WidensAccess(String effect) implements Rule {
        public Guard guard() {
            return new Guard("can_create_db", effect);
        }
    }

    /** A request may change the value to another one than the default only if all nodes know this format. */
    record OldestFormat(int number) implements Rule {}
}
