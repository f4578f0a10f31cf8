package io.jumpmq.management.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.broker.catalog.log.CatalogBarrier;
import io.jumpmq.broker.catalog.log.RefusedCommandException;
import io.jumpmq.broker.cluster.Cluster;
import io.jumpmq.broker.node.ConnectionId;
import io.jumpmq.security.Permission;
import io.jumpmq.security.Principal;
import io.jumpmq.security.User;
import io.jumpmq.value.AmqpException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Comparator;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * One request of a user who has logged in.
 *
 * @param path the path's parameters by name, decoded
 * @param query the query's parameters, decoded
 * @param headers gives a header's raw value by name, or null if it is missing
 * @param memory the request's memory reservation, which a handler increases before it builds anything large
 */
@SuppressWarnings("ArrayRecordComponent") // Calls are never compared.
public record Call(
        Broker broker,
        Cluster cluster,
        Principal user,
        Map<String, String> path,
        Map<String, Deque<String>> query,
        Function<String, @Nullable String> headers,
        byte[] body,
        HttpMemory.Reservation memory) {
    private static final long PATIENCE_SECONDS = 60;

    /** How long a request waits for all nodes to apply a change. */
    private static final long ALL_MILLIS = 5_000;

    private static final String MONITORING = "monitoring";
    private static final String POLICYMAKER = "policymaker";

    /** The value of a path parameter. */
    public String at(String name) {
        String value = path.get(name);
        if (value == null) {
            throw new IllegalStateException("no {" + name + "} in this path");
        }
        return value;
    }

    public @Nullable String query(String name) {
        Deque<String> values = query.get(name);
        return values == null || values.isEmpty() ? null : values.peekFirst();
    }

    /** Reads a query parameter that is a whole number from {@code min} to {@code max}, which are not negative. */
    public long number(String name, long otherwise, long min, long max) {
        String text = query(name);
        if (text == null) {
            return otherwise;
        }
        long value = text.matches("\\d{1,19}") ? Long.parseUnsignedLong(text) : -1;
        if (value < min || value > max) {
            throw HttpError.badRequest(
                    name + " must be a whole number from " + min + " to " + max + ", not '" + text + "'");
        }
        return value;
    }

    /** Whether a query parameter is present with any value but {@code false}. */
    public boolean asks(String name) {
        String value = query(name);
        return value != null && !value.equals("false");
    }

    /** A header's value, decoded as UTF-8 if its bytes are valid UTF-8; null if it is missing. */
    public @Nullable String header(String name) {
        String raw = headers.apply(name);
        if (raw == null) {
            return null;
        }
        try {
            return UTF_8.newDecoder()
                    .decode(ByteBuffer.wrap(raw.getBytes(ISO_8859_1)))
                    .toString();
        } catch (CharacterCodingException e) {
            return raw;
        }
    }

    /** A copy of this request with this body. */
    public Call with(byte[] newBody) {
        return new Call(broker, cluster, user, path, query, headers, newBody, memory);
    }

    /** A copy of this request without query parameters. */
    public Call withoutQuery() {
        return new Call(broker, cluster, user, path, Map.of(), headers, body, memory);
    }

    public Call withoutBody() {
        return new Call(broker, cluster, user, path, query, headers, new byte[0], memory);
    }

    /** A copy of this request with these query parameters changed. A null value removes its parameter. */
    public Call asking(Map<String, @Nullable String> other) {
        Map<String, Deque<String>> changed = new LinkedHashMap<>(query);
        other.forEach((name, value) -> {
            if (value == null) {
                changed.remove(name);
            } else {
                changed.put(name, new ArrayDeque<>(List.of(value)));
            }
        });
        return new Call(broker, cluster, user, path, changed, headers, body, memory);
    }

    public Fields json() {
        return Json.read(body, memory::add);
    }

    // Authorization.

    private boolean tagged(String... tags) {
        return user.tags().contains(User.ADMINISTRATOR) || Arrays.stream(tags).anyMatch(user.tags()::contains);
    }

    public boolean isMonitor() {
        return tagged(MONITORING);
    }

    public boolean isPolicymaker() {
        return tagged(POLICYMAKER);
    }

    public boolean isAdministrator() {
        return tagged();
    }

    public void requireMonitor() {
        if (!isMonitor()) {
            throw HttpError.notAuthorised("Not monitor user");
        }
    }

    public void requireAdministrator() {
        if (!isAdministrator()) {
            throw HttpError.notAuthorised("Not administrator user");
        }
    }

    public void requirePolicymaker() {
        if (!isPolicymaker()) {
            throw HttpError.notAuthorised("User not authorised to access object");
        }
    }

    /** Whether the user may view the objects in a virtual host. */
    public boolean sees(VirtualHost vhost) {
        return isMonitor() || user.mayEnter(vhost.name());
    }

    /** The virtual hosts that the user may view, sorted by name. */
    public List<VirtualHost> visibleVhosts() {
        return broker.catalog().vhosts().stream()
                .filter(this::sees)
                .sorted(Comparator.comparing(VirtualHost::name))
                .toList();
    }

    /** The user named in the path. */
    public User namedUser() {
        User named = broker.catalog().user(at("user"));
        if (named == null) {
            throw HttpError.notFound();
        }
        return named;
    }

    /** The virtual host named in the path, which the user must be allowed to view. */
    public VirtualHost visibleVhost() {
        VirtualHost vhost = broker.catalog().vhost(at("vhost"));
        if (vhost == null) {
            throw HttpError.notFound();
        }
        if (!sees(vhost)) {
            throw HttpError.noVhostAccess();
        }
        return vhost;
    }

    /** The virtual host named in the path, in which the user must have permissions. */
    public VirtualHost vhost() {
        VirtualHost vhost = broker.catalog().vhost(at("vhost"));
        if (vhost == null) {
            throw new HttpError(404, "not_found", "vhost_not_found");
        }
        if (!user.mayEnter(vhost.name())) {
            throw HttpError.noVhostAccess();
        }
        return vhost;
    }

    /** The user's permissions in a virtual host, checked as on an AMQP channel. */
    public Authorization authorization(VirtualHost vhost) {
        return new Authorization(vhost, user.name(), user);
    }

    /** Refuses a user who may not perform this operation on the named queue or exchange. */
    public void require(VirtualHost vhost, Permission.Operation operation, String kind, String name) {
        authorization(vhost).require(operation, kind, name);
    }

    /** Refuses a user whose topic permissions forbid this operation with this routing key. */
    public void requireTopic(VirtualHost vhost, Permission.Operation operation, String exchange, String key) {
        ExchangeRecord found = vhost.exchange(exchange);
        if (found != null) {
            authorization(vhost).requireTopic(found, operation, key);
        }
    }

    // Catalog commands.

    /** The connection id for commands from the API. No client connection has it. */
    public ConnectionId operator() {
        return broker.operator();
    }

    /**
     * Waits until this node's catalog has every change that the cluster has committed so far.
     *
     * @return a copy of this request with the tags and permissions that its user has now
     * @throws HttpError 503 if the cluster cannot be asked, 401 if the user has been deleted
     */
    public Call caughtUp() {
        try {
            await(CatalogBarrier.catchUp(broker.commands()));
        } catch (HttpError e) {
            throw e.ofRead();
        }
        Principal current = Authorization.current(broker.catalog(), user);
        if (current == null) {
            throw HttpError.notAuthorised("the user has been deleted");
        }
        return new Call(broker, cluster, current, path, query, headers, body, memory);
    }

    /**
     * Carries out all commands or none, and waits until the result is durable. With {@code await=all} in the query, it
     * also waits until all reachable nodes have applied the changes.
     *
     * @throws HttpError 202 if some of those nodes do not apply them in time
     */
    public List<Change> carryOut(Command... commands) {
        List<Change> changes = await(broker.commands().administer(List.of(commands), user.name()));
        awaitAllIfAsked();
        return changes;
    }

    /** Handles {@code await=all} as {@link #carryOut} does, for changes that were made in another way. */
    public void awaitAllIfAsked() {
        if (awaitsAll()) {
            List<String> behind = awaitAll();
            if (!behind.isEmpty()) {
                throw new HttpError(
                        202,
                        "not_everywhere",
                        "committed; " + String.join(", ", behind) + (behind.size() == 1 ? " has" : " have")
                                + " not applied it yet");
            }
        }
    }

    public boolean awaitsAll() {
        return "all".equals(query("await"));
    }

    /**
     * Waits until the other nodes have applied all catalog changes that this node has applied. Returns the names of the
     * nodes that have not done so in time.
     */
    public List<String> awaitAll() {
        return await(cluster.awaitApplied(cluster.appliedIndex(), ALL_MILLIS));
    }

    /** Waits for a result from the broker, and turns a refusal or a timeout into an {@link HttpError}. */
    public static <R> R await(CompletableFuture<R> answer) {
        return await(answer, PATIENCE_SECONDS);
    }

    /** As {@link #await(CompletableFuture)}, with another timeout. */
    public static <R> R await(CompletableFuture<R> answer, long seconds) {
        try {
            return answer.get(seconds, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedCommandException refused) {
                throw HttpError.of(refused.reason());
            } else if (e.getCause() instanceof AmqpException refused) {
                throw HttpError.of(refused);
            }
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw HttpError.unanswered("timeout", "timed out after " + seconds + " s waiting for the broker");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw HttpError.unanswered("stopping", "the broker is shutting down");
        }
    }
}
