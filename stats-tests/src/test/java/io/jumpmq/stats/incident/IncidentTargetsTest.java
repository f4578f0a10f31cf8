package io.jumpmq.stats.incident;

import static io.jumpmq.stats.incident.Incident.LOAD;
import static io.jumpmq.stats.simulation.Figures.FIRST_SEED;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.stats.simulation.Figures;
import io.jumpmq.stats.simulation.TimeChart;
import io.jumpmq.stats.simulation.TimeChart.Axis;
import java.io.IOException;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Checks that an incident stops only what it must, and produces the figures and the chart in docs/internals/incidents.md. */
@Tag("slow")
class IncidentTargetsTest {
    /** Between them, these have each number of workers and handlers, and each prefetch limit. */
    private static final List<Setup> SOME = List.of(new Setup(1, 1, 20), new Setup(3, 100, 0), new Setup(12, 1, 1));

    private static final int CHART_SECONDS = 100;
    private static final int STEP_SECONDS = 2;

    static Stream<Incident> incidents() {
        return Stream.concat(Stream.of(WorkerIncident.values()), Stream.of(ServiceIncident.values()));
    }

    @ParameterizedTest
    @MethodSource("incidents")
    void theQueueMeetsItsTargets(Incident incident) throws IOException {
        check(incident, SOME, "");
    }

    @Tag("sweep")
    @ParameterizedTest
    @MethodSource("incidents")
    void theQueueMeetsItsTargetsInEveryFleet(Incident incident) throws IOException {
        check(incident, Setup.all(), "-all");
    }

    /** Calls that began before the service failed still succeed, which must not end the outage. */
    @Test
    void aFlappingServiceWithLongCallsDoesNotUseUpAttempts() throws IOException {
        check(ServiceIncident.FAST_FLAPPING, List.of(new Setup(12, 100, 0)), "-long-calls");
    }

    @Test
    void theLatencyReturnsToThatOfARunWithoutTheIncident() throws IOException {
        Map<String, IncidentSimulation> runs = new LinkedHashMap<>();
        runs.put("One crash", chartRun(Handler.HEALTHY).restart(0, IncidentSimulation.RESTART_SECONDS));
        runs.put("A message hangs", chartRun(WorkerIncident.HANGS).publishBad(1));
        runs.put("A message kills workers", chartRun(WorkerIncident.RAISES).publishBad(1));
        runs.put("An outage of 20 s", chartRun(ServiceIncident.failing(20, 40, Handler.Attempt::failsAtOnce)));
        IncidentSimulation control = chartRun(Handler.HEALTHY).runUntil(CHART_SECONDS);

        Axis rate = new Axis(List.of("0", "100", "200", "300"), "/s", value -> value);
        TimeChart throughput = new TimeChart("Throughput of the healthy keys", rate, CHART_SECONDS, STEP_SECONDS);
        TimeChart p99 = new TimeChart("p99 latency of the healthy keys", Axis.LATENCY, CHART_SECONDS, STEP_SECONDS);
        runs.forEach((label, run) -> {
            run.runUntil(CHART_SECONDS);
            throughput.label(label).solid(second -> run.throughput(second - STEP_SECONDS, second));
            p99.label(label).solid(second -> run.p99(second - STEP_SECONDS, second));
            assertThat(run.p99(90, CHART_SECONDS))
                    .as("seed %d, %s", FIRST_SEED, label)
                    .isLessThan(control.p99(90, CHART_SECONDS) + 1);
        });
        throughput.label("No incident").dashed(second -> control.throughput(second - STEP_SECONDS, second));
        p99.label("No incident").dashed(second -> control.p99(second - STEP_SECONDS, second));
        Figures.write("incidents/incidents.svg", TimeChart.svg(throughput, p99));
    }

    /** @param suffix follows the incident's name in the name of the file */
    private static void check(Incident incident, List<Setup> setups, String suffix) throws IOException {
        Figures.check(
                "incidents/" + incident.toString().toLowerCase(Locale.ROOT) + suffix + ".txt",
                setups.stream().filter(incident::appliesTo).toList(),
                incident::run);
    }

    private static IncidentSimulation chartRun(Handler handler) {
        return new IncidentSimulation(new Setup(3, 100, 20), FIRST_SEED, handler)
                .withLoad(LOAD, CHART_SECONDS)
                .runUntil(20);
    }
}
