package io.jumpmq.management.http;

import io.undertow.server.HttpHandler;
import io.undertow.server.RoutingHandler;
import io.undertow.util.HttpString;
import io.undertow.util.Methods;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Function;

/** Which request is answered by what. Paths are templates below {@code /api}, as {@code /queues/{vhost}/{name}}. */
public final class Routes {
    /** Of a body that describes one thing. */
    static final int SMALL_BODY = 1 << 20;

    private static final String API = "/api";

    private final RoutingHandler handler = new RoutingHandler(false);
    private final Function<Route, HttpHandler> shell;
    private final Map<String, Route> routes = new LinkedHashMap<>();

    /**
     * How a request is answered.
     *
     * @param gate refuses who may not do this, as far as the head of the request tells, before the body is read; cheap
     * @param maxBodyBytes of the body
     * @param cheap whether the answer takes no time worth mentioning and waits for nothing
     * @param changes whether it may change something
     */
    public record Route(
            Consumer<Call> gate, int maxBodyBytes, boolean cheap, boolean changes, Function<Call, Answer> answer) {}

    /** Routes whose answers {@code shell} fetches and sends. */
    public Routes(Function<Route, HttpHandler> shell) {
        this.shell = shell;
    }

    public Routes get(String path, Function<Call, Answer> answer) {
        return add(Methods.GET, path, withoutBody(answer, false, false))
                .add(Methods.HEAD, path, withoutBody(answer, false, false));
    }

    /** What is answered at once, whatever else is being done. */
    public Routes check(String path, Function<Call, Answer> answer) {
        return add(Methods.GET, path, withoutBody(answer, true, false))
                .add(Methods.HEAD, path, withoutBody(answer, true, false));
    }

    public Routes put(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PUT, path, new Route(gate, SMALL_BODY, false, true, answer));
    }

    public Routes post(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, SMALL_BODY, false, true, answer));
    }

    /** As {@link #put}, of something that may be large. */
    public Routes putLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PUT, path, new Route(gate, HttpThreads.LARGEST_BODY, false, true, answer));
    }

    /** As {@link #post}, of something that may be large. */
    public Routes postLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, HttpThreads.LARGEST_BODY, false, true, answer));
    }

    /** A question that takes a body: as {@link #post}, but nothing changes. */
    public Routes ask(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, SMALL_BODY, false, false, answer));
    }

    /** As {@link #ask}, with a body that may be large. */
    public Routes askLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, HttpThreads.LARGEST_BODY, false, false, answer));
    }

    public Routes delete(String path, Function<Call, Answer> answer) {
        return add(Methods.DELETE, path, withoutBody(answer, false, true));
    }

    /** A deletion whose body says what to delete. */
    public Routes delete(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.DELETE, path, new Route(gate, SMALL_BODY, false, true, answer));
    }

    /** If there is a body, it is of no use; the answer itself tells who may have it. */
    private static Route withoutBody(Function<Call, Answer> answer, boolean cheap, boolean changes) {
        return new Route(call -> {}, SMALL_BODY, cheap, changes, answer);
    }

    private Routes add(HttpString method, String path, Route route) {
        handler.add(method, API + path, shell.apply(route));
        routes.put(method + " " + API + path, route);
        return this;
    }

    /** Every route: method, space, template of the path. */
    public List<String> all() {
        return List.copyOf(routes.keySet());
    }

    /** What changes something: method, space, template of the path. */
    public List<String> changing() {
        return routes.entrySet().stream()
                .filter(route -> route.getValue().changes)
                .map(Map.Entry::getKey)
                .toList();
    }

    public RoutingHandler handler() {
        return handler;
    }
}
