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

/** The routing table of the API. Paths are templates below {@code /api}, such as {@code /queues/{vhost}/{name}}. */
public final class Routes {
    /** The size limit of a body that describes one object. */
    static final int SMALL_BODY = 1 << 20;

    private static final String API = "/api";

    private final RoutingHandler handler = new RoutingHandler(false);
    private final Function<Route, HttpHandler> shell;
    private final Map<String, Route> routes = new LinkedHashMap<>();

    /**
     * How a request is handled.
     *
     * @param gate a cheap authorization check on the request's path and headers, which runs before the body is read
     * @param maxBodyBytes the size limit of the body
     * @param cheap whether the handler is quick and never blocks
     * @param changes whether the handler may change something
     */
    public record Route(
            Consumer<Call> gate, int maxBodyBytes, boolean cheap, boolean changes, Function<Call, Answer> answer) {}

    /** Creates an empty table. {@code shell} turns each route into an Undertow handler. */
    public Routes(Function<Route, HttpHandler> shell) {
        this.shell = shell;
    }

    public Routes get(String path, Function<Call, Answer> answer) {
        return add(Methods.GET, path, withoutBody(answer, false, false))
                .add(Methods.HEAD, path, withoutBody(answer, false, false));
    }

    /** Adds a cheap GET route, which is answered at once without waiting behind other requests. */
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

    /** As {@link #put}, with a body that may be large. */
    public Routes putLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PUT, path, new Route(gate, HttpThreads.LARGEST_BODY, false, true, answer));
    }

    /** As {@link #post}, with a body that may be large. */
    public Routes postLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, HttpThreads.LARGEST_BODY, false, true, answer));
    }

    /** Adds a POST route that changes nothing: a query that needs a body. */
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

    /** Adds a DELETE route whose body says what to delete. */
    public Routes delete(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.DELETE, path, new Route(gate, SMALL_BODY, false, true, answer));
    }

    /** A route that ignores any body. It checks no permissions in advance, so its handler must check them. */
    private static Route withoutBody(Function<Call, Answer> answer, boolean cheap, boolean changes) {
        return new Route(call -> {}, SMALL_BODY, cheap, changes, answer);
    }

    private Routes add(HttpString method, String path, Route route) {
        handler.add(method, API + path, shell.apply(route));
        routes.put(method + " " + API + path, route);
        return this;
    }

    /** All routes, each as its method, a space and its path template. */
    public List<String> all() {
        return List.copyOf(routes.keySet());
    }

    /** The routes that may change something, in the format of {@link #all}. */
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
