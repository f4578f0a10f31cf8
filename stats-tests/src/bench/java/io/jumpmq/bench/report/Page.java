package io.jumpmq.bench.report;

/** A Markdown page whose generated sections stand between {@code <!--NAME-->} and {@code <!--/NAME-->}. */
public record Page(String text) {
    /** This page with other content in one section. */
    public Page with(String section, String content) {
        String opening = "<!--" + section + "-->";
        String closing = "<!--/" + section + "-->";
        int start = text.indexOf(opening);
        int end = text.indexOf(closing, start);
        if (start < 0 || end < 0) {
            throw new IllegalArgumentException("the page lacks " + opening + " or " + closing);
        }
        return new Page(text.substring(0, start) + opening + "\n\n" + content + "\n" + text.substring(end));
    }
}
