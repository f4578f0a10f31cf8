package io.jumpmq.security;

import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.simulation.Seeds;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Looking for a pattern's literal text first, or leaving out its leading repeat, saves work and changes no result. */
class RequiredTextTest {
    private static final List<String> CHARACTERS = List.of("a", "a", "b", "b", "A", "1", ".", "\n", "é", "É", "😀");

    private static final List<String> LITERALS = words("a a a b b ab A 1 \\. \\n é É 😀 \\x61 \\Qa.\\E } ] {");
    private static final List<String> OTHER_ELEMENTS = words(
            ". . ^ $ $ \\A \\z \\Z \\G \\b \\B \\R \\N \\w \\D \\pL \\P{Lu} [ab] [^a] []|(] [[:upper:]] \\1 \\k<n>"
                    + " (?i) (?-i) (?m) (?si) (?#c) \\E |");
    private static final List<String> GROUPS = words("( ( (?: (?i: (?-i: (?> (?= (?! (?<= (?<! (?<n>");
    private static final List<String> QUANTIFIERS =
            words("? * + + ?? *? +? ?+ ++ {0} {00,1} {1} {2} {1,} {1,2}? {01} {1}{0} (?#c)* \\E?");

    private static final List<String> LEADING_REPEATS = words(
            ".+ .+? \\w+ \\D* [ab]+ [^a]* [a\\]]+ []a]+ [^]a]+ (.+) (.*) (\\w+?) (.+a) (.+|b) (?s).+ (?i)[a]+ (?i)([a]*)");

    private static List<String> words(String text) {
        return List.of(text.split(" ", -1));
    }

    private static String any(List<String> choices, SplittableRandom random) {
        return choices.get(random.nextInt(choices.size()));
    }

    private static String pattern(SplittableRandom random, int depth) {
        StringBuilder text = new StringBuilder();
        for (int left = random.nextInt(5); left > 0; left--) {
            int kind = random.nextInt(10);
            if (kind < 2 && depth < 3) {
                text.append(any(GROUPS, random)).append(pattern(random, depth + 1));
                text.append(random.nextInt(3) == 0 ? "|" + pattern(random, depth + 1) + ")" : ")");
            } else {
                text.append(any(kind < 7 ? LITERALS : OTHER_ELEMENTS, random));
            }
            text.append(random.nextInt(4) == 0 ? any(QUANTIFIERS, random) : "");
        }
        return text.toString();
    }

    private static String name(SplittableRandom random) {
        StringBuilder name = new StringBuilder();
        for (int left = random.nextInt(8); left > 0; left--) {
            name.append(any(CHARACTERS, random));
        }
        return name.toString();
    }

    @Test
    void noNameThatTheMatcherAcceptsIsRuledOut() {
        Seeds.from(1, 5).stream().forEach(RequiredTextTest::compare);
    }

    private static void compare(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int ruledOut = 0;
        int passed = 0;
        for (int i = 0; i < 2_000; i++) {
            String text = pattern(random, 0);
            boolean isAnyCase = random.nextInt(8) == 0;
            PcreSyntax.Translation translation;
            Pattern reference;
            try {
                translation = PcreSyntax.toJava(text);
                reference = Pattern.compile(
                        translation.java(), Pattern.UNIX_LINES | (isAnyCase ? Pattern.CASE_INSENSITIVE : 0));
            } catch (PatternSyntaxException e) {
                continue;
            }
            RequiredText required = RequiredText.of(translation, isAnyCase);
            for (int j = 0; j < 50; j++) {
                String name = name(random);
                if (required.in(name).isFound()) {
                    passed++;
                } else if (reference.matcher(name).find()) {
                    throw new AssertionError(
                            "-Dseed=" + seed + ": '" + text + "' matches '" + name + "'; any case: " + isAnyCase);
                } else {
                    ruledOut++;
                }
            }
        }
        assertThat(ruledOut).as("-Dseed=%d", seed).isGreaterThan(20_000);
        assertThat(passed).as("-Dseed=%d", seed).isGreaterThan(20_000);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                ".+\\.tenant-7$",
                "(.*)\\.tenant-7\\..*",
                "^.+\\..+\\.tenant-7$",
                "[\\w.]+[.]tenant-7\\z",
                "(?i).+\\.TENANT-7$",
                ".+\\.(tenant-7|customer-7)(\\.dlq)?$",
                "\\S+\\.tenant-7$|\\S+\\.customer-7$",
                "^(?!amq\\.).*?\\..*\\.tenant-7$"
            })
    void anOrdinaryPatternRulesOutTheNameOfAnotherTenantInFewSteps(String text) {
        String name = "company.billing.".repeat(15) + "tenant-17";
        AtomicInteger steps = new AtomicInteger();

        assertThat(NameSearch.fits(NamePattern.of(text), name, steps::set)).isFalse();

        assertThat(steps.get()).isLessThan(name.length());
    }

    @Test
    void aPatternWithALeadingRepeatMatchesTheSameNamesAsTheMatcherAlone() {
        Seeds.from(1, 5).stream().forEach(RequiredTextTest::compareWithLeadingRepeat);
    }

    private static void compareWithLeadingRepeat(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int shortened = 0;
        for (int i = 0; i < 2_000; i++) {
            String text = any(LEADING_REPEATS, random)
                    + (random.nextInt(4) == 0 ? any(QUANTIFIERS, random) : "")
                    + pattern(random, 0);
            Pattern reference;
            try {
                reference = Pattern.compile(PcreSyntax.toJava(text).java(), Pattern.UNIX_LINES);
            } catch (PatternSyntaxException e) {
                continue;
            }
            shortened += LeadingRepeat.shorten(text) == null ? 0 : 1;
            NamePattern pattern = NamePattern.of(text);
            for (int j = 0; j < 50; j++) {
                String name = name(random);
                assertThat(pattern.fits(name))
                        .as("-Dseed=%d: '%s' on '%s'", seed, text, name)
                        .isEqualTo(reference.matcher(name).find());
            }
        }
        assertThat(shortened).as("-Dseed=%d", seed).isGreaterThan(500);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {".+[0-9]$", ".+?\\d+$", "(.+)[0-9]$", "(.*)\\d$", "[\\w.]+\\d$", "\\S*[A-Z]", "(?i).+([0-9])$"})
    void aPatternWithoutLiteralTextTakesStepsInProportionToTheName(String text) {
        String name = "company.billing.".repeat(15) + "tenant-17.error";
        AtomicInteger steps = new AtomicInteger();

        assertThat(NameSearch.fits(NamePattern.of(text), name, steps::set)).isFalse();

        assertThat(steps.get()).isLessThan(4 * name.length());
    }

    @Test
    void textAtThePatternsEndMustEndTheName() {
        RequiredText required = RequiredText.of(PcreSyntax.toJava(".+\\.tenant-7$"), false);

        assertThat(required.in("jobs.tenant-7").isFound()).isTrue();
        assertThat(required.in("jobs.tenant-71").isFound()).isFalse();
    }

    @Test
    void aPatternWithDeeplyNestedGroupsStillMatches() {
        NamePattern pattern = NamePattern.of("(".repeat(100) + "a" + ")".repeat(100) + "|b");

        assertThat(pattern.fits("b")).isTrue();
        assertThat(pattern.fits("c")).isFalse();
    }
}
