package io.jumpmq.cluster.router;

import io.jumpmq.broker.Routers;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.cluster.RouterState;
import io.jumpmq.broker.cluster.RouterState.Health;
import io.jumpmq.broker.loop.Loop;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.cluster.link.Rpc;
import io.jumpmq.cluster.link.Wire;
import io.jumpmq.gossip.Member;
import io.jumpmq.watch.InternalErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Lists the routers for operators. Their health comes from gossip. How far each has applied the catalog's log comes
 * from the node that it is connected to: if routers gossiped that, every catalog change would cause one broadcast per
 * router.
 */
final class RouterListing {
    private static final long ASK_MILLIS = 1_000;

    /**
     * A router's applied index, as a node has last heard it.
     *
     * @param isFresh whether the router has reported within the last seconds
     */
    record Report(Member router, long appliedIndex, boolean isFresh) {
        static void write(ByteBuf out, Report report) {
            UplinkCodec.MEMBER.write(out, report.router);
            out.writeLong(report.appliedIndex).writeBoolean(report.isFresh);
        }

        static Report read(ByteBuf in) {
            return new Report(UplinkCodec.MEMBER.read(in), in.readLong(), in.readBoolean());
        }

        Report and(Report other) {
            return new Report(router, Math.max(appliedIndex, other.appliedIndex), isFresh || other.isFresh);
        }
    }

    private final Loop loop;
    private final GossipEndpoint endpoint;
    private final Cluster cluster;
    private final Rpc rpc;
    private final Supplier<List<Report>> ownReports;

    RouterListing(Loop loop, GossipEndpoint endpoint, Cluster cluster, Rpc rpc, Supplier<List<Report>> ownReports) {
        this.loop = loop;
        this.endpoint = endpoint;
        this.cluster = cluster;
        this.rpc = rpc;
        this.ownReports = ownReports;
    }

    /** Lists the routers, after asking the reachable nodes for their reports. Any thread may call it. */
    CompletableFuture<List<RouterState>> list() {
        long index = cluster.appliedIndex();
        List<CompletableFuture<List<Report>>> answers = cluster.members().stream()
                .filter(node -> node.isReachable() && !node.member().id().equals(cluster.self()))
                .map(node -> ask(node.member().id()))
                .toList();
        return CompletableFuture.allOf(answers.toArray(CompletableFuture<?>[]::new))
                .thenApplyAsync(
                        done -> states(
                                Stream.concat(
                                                ownReports.get().stream(),
                                                answers.stream().flatMap(answer -> answer.join().stream()))
                                        .toList(),
                                index),
                        this::onLoop);
    }

    private void onLoop(Runnable task) {
        loop.submit(Runnable::run, task);
    }

    private CompletableFuture<List<Report>> ask(NodeId node) {
        return rpc.call(node, Rpc.Subject.ROUTERS, new byte[] {UplinkCodec.REPORTS})
                .thenApply(answer -> Wire.readList(Unpooled.wrappedBuffer(answer), Report::read))
                .exceptionally(failure -> InternalErrors.orElse("listing the routers", failure, List.of()))
                .completeOnTimeout(List.of(), ASK_MILLIS, TimeUnit.MILLISECONDS);
    }

    private List<RouterState> states(List<Report> reports, long index) {
        endpoint.learn(
                reports.stream().filter(Report::isFresh).map(Report::router).toList());
        Map<Long, Report> byRouter = new HashMap<>();
        reports.forEach(report -> byRouter.merge(report.router.id(), report, Report::and));
        List<RouterState> states = new ArrayList<>();
        for (Member member : endpoint.gossip().members()) {
            RouterIdentity router = RouterIdentity.of(member);
            Report report = byRouter.getOrDefault(member.id(), new Report(member, 0, false));
            if (router != null && member.state() != Member.State.LEFT) {
                Health health = member.state() == Member.State.ALIVE
                        ? Health.ALIVE
                        : member.isUp() || report.isFresh ? Health.SUSPECT : Health.DOWN;
                states.add(new RouterState(
                        router.name(),
                        health,
                        member.region(),
                        router.version(),
                        member.address().toString(),
                        report.appliedIndex,
                        Math.max(0, index - report.appliedIndex)));
            }
        }
        return withoutReplaced(states, RouterState::name, state -> state.health() != Health.DOWN)
                .sorted(Comparator.comparing(RouterState::name).thenComparing(RouterState::address))
                .toList();
    }

    /**
     * Omits each router that is down if one with the same name is running: a router that restarts at another address
     * becomes a new gossip member.
     */
    static <R> Stream<R> withoutReplaced(List<R> routers, Function<R, String> name, Predicate<R> isRunning) {
        Set<String> running = routers.stream().filter(isRunning).map(name).collect(Collectors.toSet());
        return routers.stream().filter(isRunning.or(router -> !running.contains(name.apply(router))));
    }

    /** The router and gossip statistics; null if the catalog's loop is too busy to answer. Any thread may call it. */
    Routers.@Nullable Figures figures() {
        return CompletableFuture.supplyAsync(this::count, this::onLoop)
                .completeOnTimeout(null, ASK_MILLIS, TimeUnit.MILLISECONDS)
                .join();
    }

    private Routers.Figures count() {
        Map<Health, Integer> routers = new EnumMap<>(Health.class);
        states(ownReports.get(), 0).forEach(state -> routers.merge(state.health(), 1, Integer::sum));
        return new Routers.Figures(routers, endpoint.gossip().backlog(), endpoint.counters());
    }
}
