package io.jumpmq.text;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;

/** The ways in which editors and shells save a text. */
public enum Saved {
    PLAIN("UTF-8", "", "\n"),
    CR_LF("UTF-8", "", "\r\n"),
    CR("UTF-8", "", "\r"),
    UTF_8_MARKED("UTF-8", "\uFEFF", "\r\n"),
    UTF_16_LITTLE("UTF-16LE", "\uFEFF", "\r\n"),
    UTF_16_BIG("UTF-16BE", "\uFEFF", "\n"),
    UTF_32("UTF-32LE", "\uFEFF", "\r\n");

    private final String charset;
    private final String mark;
    private final String lineEnd;

    Saved(String charset, String mark, String lineEnd) {
        this.charset = charset;
        this.mark = mark;
        this.lineEnd = lineEnd;
    }

    public byte[] bytes(String text) {
        return (mark + text.replace("\n", lineEnd)).getBytes(Charset.forName(charset));
    }

    public Path write(Path file, String text) throws IOException {
        return Files.write(file, bytes(text));
    }
}
