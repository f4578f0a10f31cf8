package io.jumpmq.text;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class ShellTest {
    @Test
    void aLeadingEqualsSignIsQuotedBecauseZshReplacesItWithAProgramsPath() {
        assertThat(Shell.quote("=ls")).isEqualTo("'=ls'");
        assertThat(Shell.quote("--vhost=a")).isEqualTo("--vhost=a");
    }
}
