package io.jumpmq.release;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import io.jumpmq.app.JumpMq;
import io.jumpmq.architecture.ProductClasses;
import io.jumpmq.value.AmqpException;
import io.jumpmq.value.PublicApi;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Which types belong to the public API. Their members are compared with each release by japicmp, in the build. */
public class ReleasedJavaTypesTest {
    private static final List<String> PUBLIC_PACKAGES =
            List.of("io.jumpmq.ring", "io.jumpmq.plugin", "io.jumpmq.junit");

    @Test
    void everyApiTypeIsInTheCheckedInList() throws Exception {
        ReleasedList types = new ReleasedList("java-types.txt");
        apiTypes().forEach(types::add);

        types.verify();
        assertThat(types.unlisted())
                .as("Types that a public signature now exposes, and that could never change after the next release."
                        + " Hide them, or list them: see ReleasedList")
                .isEmpty();
    }

    @Test
    void exactlyTheApiTypesOfInternalPackagesHaveThePublicApiAnnotation() throws Exception {
        List<String> marked = ProductClasses.ALL.stream()
                .filter(type -> type.isAnnotatedWith(PublicApi.class))
                .map(JavaClass::getName)
                .toList();

        assertThat(apiTypes())
                .filteredOn(name -> PUBLIC_PACKAGES.stream().noneMatch(open -> name.startsWith(open + ".")))
                .containsExactlyInAnyOrderElementsOf(marked);
    }

    private Collection<String> apiTypes() throws Exception {
        Stream<String> packages = new ClassFileImporter()
                .withImportOption(ImportOption.Predefined.DO_NOT_INCLUDE_TESTS).importPackages(PUBLIC_PACKAGES).stream()
                        .map(JavaClass::getName);
        List<String> classes = Stream.concat(packages, Stream.of(JumpMq.class.getName(), AmqpException.class.getName()))
                .toList();
        return ApiTypes.of(classes, getClass().getClassLoader());
    }

    public static class Root {
        public Map<String, ? extends InGenerics[]> visible(Duration unused) throws Declared {
            return Map.of();
        }

        Hidden hidden() {
            return new Hidden();
        }
    }

    public static class InGenerics implements Supertype {}

    public interface Supertype {}

    public static class Declared extends Exception {
        private static final long serialVersionUID = 1L;
    }

    public static class Hidden {}

    @Test
    void typesAreFoundThroughGenericsExceptionsAndSupertypes() throws Exception {
        assertThat(ApiTypes.reachable(List.of(Root.class.getName()), getClass().getClassLoader()))
                .map(name -> name.substring(name.indexOf('$') + 1))
                .containsExactlyInAnyOrder("Root", "InGenerics", "Supertype", "Declared");
    }
}
