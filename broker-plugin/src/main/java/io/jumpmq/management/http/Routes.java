package io.jumpmq.management.http;

import io.jumpmq.management.http.Route.Effect;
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

    private final RoutingHandler handler;
    private final Function<Route, HttpHandler> shell;
    private final Map<String, Route> routes;

    /** The effect of the changing routes that are added through this object. */
    private final Effect changing;

    /** Creates an empty table. {@code shell} turns each route into an Undertow handler. */
    public Routes(Function<Route, HttpHandler> shell) {
        this(new RoutingHandler(false), shell, new LinkedHashMap<>(), Effect.CATALOG);
    }

    private Routes(
            RoutingHandler handler, Function<Route, HttpHandler> shell, Map<String, Route> routes, Effect changing) {
        this.handler = handler;
        this.shell = shell;
        this.routes = routes;
        this.changing = changing;
    }

    /** A view of this table for routes whose changes need no quorum: see {@link Effect#RUNTIME}. */
    public Routes withoutQuorum() {
        return new Routes(handler, shell, routes, Effect.RUNTIME);
    }

    public Routes get(String path, Function<Call, Answer> answer) {
        return add(Methods.GET, path, withoutBody(answer, false, Effect.NONE))
                .add(Methods.HEAD, path, withoutBody(answer, false, Effect.NONE));
    }

    /** Adds a cheap GET route, which is answered at once without waiting behind other requests. */
    public Routes check(String path, Function<Call, Answer> answer) {
        return add(Methods.GET, path, withoutBody(answer, true, Effect.NONE))
                .add(Methods.HEAD, path, withoutBody(answer, true, Effect.NONE));
    }

    public Routes put(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PUT, path, new Route(gate, SMALL_BODY, false, changing, answer));
    }

    public Routes post(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, SMALL_BODY, false, changing, answer));
    }

    public Routes patch(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PATCH, path, new Route(gate, SMALL_BODY, false, changing, answer));
    }

    /** As {@link #put}, with a body that may be large. */
    public Routes putLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.PUT, path, new Route(gate, HttpThreads.LARGEST_BODY, false, changing, answer));
    }

    /** As {@link #post}, with a body that may be large. */
    public Routes postLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, HttpThreads.LARGEST_BODY, false, changing, answer));
    }

    /** Adds a POST route that changes nothing: a query that needs a body. */
    public Routes ask(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, SMALL_BODY, false, Effect.NONE, answer));
    }

    /** As {@link #ask}, with a body that may be large. */
    public Routes askLarge(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.POST, path, new Route(gate, HttpThreads.LARGEST_BODY, false, Effect.NONE, answer));
    }

    public Routes delete(String path, Function<Call, Answer> answer) {
        return add(Methods.DELETE, path, withoutBody(answer, false, changing));
    }

    /** Adds a DELETE route whose body says what to delete. */
    public Routes delete(String path, Consumer<Call> gate, Function<Call, Answer> answer) {
        return add(Methods.DELETE, path, new Route(gate, SMALL_BODY, false, changing, answer));
    }

    /** A route that ignores any body. It checks no permissions in advance, so its handler must check them. */
    private static Route withoutBody(Function<Call, Answer> answer, boolean cheap, Effect effect) {
        return new Route(call -> {}, SMALL_BODY, cheap, effect, answer);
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
                .filter(route -> route.getValue().changes())
                .map(Map.Entry::getKey)
                .toList();
    }

    public RoutingHandler handler() {
        return handler;
    }
}
