package io.jumpmq.text;

/** Rewords Jackson's syntax errors, which advise parser features that a user cannot enable. */
public final class JsonErrors {
    private JsonErrors() {}

    /** The cause in a parser's message, in one line. */
    public static String reason(String message) {
        if (message.contains("ALLOW_COMMENTS") || message.startsWith("Unexpected character ('#'")) {
            return "JSON has no comments";
        } else if (message.startsWith("Invalid UTF-")) {
            return "the text " + TextFile.NOT_UTF_8;
        } else if (message.startsWith("Trailing token")) {
            return "more text follows the end of the document";
        }
        return message.lines()
                .findFirst()
                .orElse("")
                .replaceFirst("(: enable| \\(consider enabling) `.*", "")
                .replaceFirst(", from `[^`]*`", "")
                .replaceFirst("\\[Source: [^;]*; line: (\\d+)[^]]*]", "line $1");
    }
}
