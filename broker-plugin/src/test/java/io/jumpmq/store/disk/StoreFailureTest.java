package io.jumpmq.store.disk;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class StoreFailureTest {
    @Test
    void theFirstFailureIsReportedOnceAndFailsEveryLaterCheck() throws IOException {
        List<Throwable> reported = new ArrayList<>();
        StoreFailure failure = new StoreFailure(reported::add);
        failure.check();
        assertThat(failure.isThere()).isFalse();

        IOException first = new IOException("first");
        failure.fail(first);
        failure.fail(new IOException("second"));

        assertThat(reported).containsExactly(first);
        assertThat(failure.isThere()).isTrue();
        assertThatThrownBy(failure::check).hasMessage("first");
    }

    @Test
    void onlyAFailureOfTheDiskAdvisesToCheckIt() {
        IOException disk = new IOException("Input/output error");

        assertThat(StoreFailure.advice(disk)).contains("Check the disk");
        assertThat(StoreFailure.advice(new UncheckedIOException(disk))).contains("Check the disk");
        assertThat(StoreFailure.advice(new OutOfMemoryError())).contains("-Xmx").doesNotContain("disk");
        assertThat(StoreFailure.advice(new NullPointerException()))
                .contains("report")
                .doesNotContain("disk");
    }
}
