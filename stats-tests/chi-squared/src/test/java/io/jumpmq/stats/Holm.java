package io.jumpmq.stats;

import io.jumpmq.stats.report.UniformityResults;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Controls the family-wise error rate of several tests: the probability of rejecting any true hypothesis is at most
 * alpha, whatever the dependence among the tests (S. Holm, "A simple sequentially rejective multiple test procedure",
 * 1979).
 */
final class Holm {
    record Case(String name, double pValue) {}

    private final List<Case> cases = new ArrayList<>();

    void add(String name, double pValue) {
        cases.add(new Case(name, pValue));
    }

    int size() {
        return cases.size();
    }

    /** All cases, the smallest p-value first. */
    List<Case> ranked() {
        List<Case> ranked = new ArrayList<>(cases);
        ranked.sort(Comparator.comparingDouble(Case::pValue));
        return ranked;
    }

    /** The cases whose hypothesis is rejected. */
    List<Case> rejected(double alpha) {
        List<Case> ranked = ranked();
        int rejected = 0;
        while (rejected < ranked.size() && ranked.get(rejected).pValue <= alpha / (ranked.size() - rejected)) {
            rejected++;
        }
        return ranked.subList(0, rejected);
    }

    /** Begins a report with the smallest p-values and their bounds. */
    UniformityResults report(String name, String title, double alpha) {
        List<Case> ranked = ranked();
        UniformityResults report = new UniformityResults(name, title)
                .with(new UniformityResults.Cases(size(), ranked.get(0).pValue, alpha / size()))
                .line("%d tests; family-wise error rate %.1e (Holm). Smallest p-values:", size(), alpha)
                .line("")
                .line("| p | case | Holm's bound |")
                .line("|---|---|---|");
        for (int i = 0; i < Math.min(5, size()); i++) {
            report.line("| %.2e | %s | %.1e |", ranked.get(i).pValue, ranked.get(i).name, alpha / (size() - i));
        }
        return report.line("");
    }
}
