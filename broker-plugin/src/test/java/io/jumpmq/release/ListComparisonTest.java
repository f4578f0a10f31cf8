package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests which differences between a build and a release {@link ReleasedList} accepts. */
class ListComparisonTest {
    @TempDir
    Path folder;

    private ReleasedList list(String subject, String json) throws IOException {
        return new ReleasedList(folder.resolve("list.txt"))
                .addFields(subject, NodeEndpoint.JSON.readTree(json.replace('\'', '"')));
    }

    @BeforeEach
    void release() throws IOException {
        list("GET a", "[{'count':1,'policy':null}]").update();
    }

    @Test
    void newFieldsAndRoutesAreAcceptedAndAFieldReleasedAsNullMayHaveAnyType() throws IOException {
        list("GET a", "[{'count':2,'policy':'p','new':true}]").add("GET b").verify();
    }

    @Test
    void aRemovedRouteOrFieldIsReported() {
        assertThatThrownBy(() -> list("GET b", "[]").verify()).hasMessageContaining("\"GET a\"");
        assertThatThrownBy(
                        () -> list("GET a", "[{'count':1,'policy_name':'p'}]").verify())
                .hasMessageContaining("GET a > $[].policy");
    }

    @Test
    void aFieldWithAChangedTypeIsReportedEvenAfterTheListIsUpdated() throws IOException {
        ReleasedList retyped = list("GET a", "[{'count':'1','policy':null}]");
        retyped.update();
        assertThat(retyped.unlisted()).isEmpty();
        assertThatThrownBy(retyped::verify).hasMessageContaining("GET a > $[].count: number");
    }
}
