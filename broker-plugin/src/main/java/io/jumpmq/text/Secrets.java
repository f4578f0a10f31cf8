package io.jumpmq.text;

import java.util.regex.Pattern;

/** Keeps passwords out of messages that quote what a user has written. */
public final class Secrets {
    /** A word that a secret's value follows. A name such as {@code secret_file} is followed by a path instead. */
    private static final String NAME = "(?i)(?:pass(?:word|wd|phrase)?|secret|cookie)(?![a-z]|[-_]file)";

    private static final Pattern NAMED = Pattern.compile(NAME);
    private static final Pattern VALUE = Pattern.compile("(?s)(" + NAME + "[\\w.]*+).+");

    /** A URI's credentials. They end at the last at sign, because a password may contain any character unescaped. */
    private static final Pattern CREDENTIALS = Pattern.compile("(?s)://.*@");

    private Secrets() {}

    /** Whether the text contains the name of a secret, so that what follows may be its value. */
    public static boolean isNamedIn(String text) {
        return NAMED.matcher(text).find();
    }

    /** The text without a URI's credentials, and without whatever follows the name of a secret. */
    public static String hidden(String text) {
        return VALUE.matcher(withoutCredentials(text)).replaceFirst("$1…");
    }

    /** The text without a URI's user name and password. */
    public static String withoutCredentials(String text) {
        return CREDENTIALS.matcher(text).replaceFirst("://…@");
    }
}
