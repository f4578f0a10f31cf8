package io.jumpmq.stats.report;

import java.util.ArrayList;
import java.util.List;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/** Collects the outcome of each test, and writes the {@link Summary} at the end. JUnit loads it as a service. */
public final class SuiteListener implements TestExecutionListener {
    /** The reports of the running test. The tests run one at a time, on one thread. */
    private static final List<UniformityResults> PUBLISHED = new ArrayList<>();

    private final List<Summary.Row> rows = new ArrayList<>();

    static void published(UniformityResults report) {
        PUBLISHED.add(report);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        boolean passed = result.getStatus() == TestExecutionResult.Status.SUCCESSFUL;
        MethodSource method = test.getSource()
                .filter(MethodSource.class::isInstance)
                .map(MethodSource.class::cast)
                .orElse(null);
        boolean isStatistical = method != null
                && !method.getJavaClass().getPackage().equals(getClass().getPackage());
        if (isStatistical || !passed) {
            String name = method == null ? test.getDisplayName() : method.getMethodName();
            rows.add(new Summary.Row(name, passed, List.copyOf(PUBLISHED)));
        }
        PUBLISHED.clear();
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        if (!rows.isEmpty()) {
            Summary summary = new Summary(rows);
            UniformityResults.save("summary.txt", summary.table());
            UniformityResults.save("index.html", summary.page());
        }
    }
}
