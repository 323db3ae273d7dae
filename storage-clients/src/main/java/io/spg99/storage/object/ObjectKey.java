package io.spg99.storage.object;

/** Checks the form of object keys, which is the same for all stores. */
final class ObjectKey {

    private static final int LONGEST = 900;

    private ObjectKey() {}

    /**
     * A word never begins with a dot, so neither {@code ..} nor a directory of temporary files can be named. Each read of
     * a block checks its key, so this uses no regular expression.
     */
    static boolean isValid(String key) {
        if (key.length() > LONGEST) {
            return false;
        }
        boolean beginsWord = true;
        for (int i = 0; i < key.length(); i++) {
            char c = key.charAt(i);
            boolean plain =
                    (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '_' || c == '-';
            if (!plain && (beginsWord || (c != '.' && c != '/'))) {
                return false;
            }
            beginsWord = c == '/';
        }
        return !beginsWord;
    }

    static String require(String key) {
        if (!isValid(key)) {
            throw new IllegalArgumentException("not an object key: key=" + key);
        }
        return key;
    }
}
