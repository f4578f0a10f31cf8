package io.jumpmq.management.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.jumpmq.broker.Authorization;
import io.jumpmq.broker.Broker;
import io.jumpmq.broker.catalog.Change;
import io.jumpmq.broker.catalog.Command;
import io.jumpmq.broker.catalog.ExchangeRecord;
import io.jumpmq.broker.catalog.VirtualHost;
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
 * @param path the variable parts of the path, by name, decoded
 * @param query the query's parameters, decoded
 * @param headers as they came, by name; null where there is none
 * @param memory what the request has reserved; it adds to this before it builds anything large
 */
@SuppressWarnings("ArrayRecordComponent") // Never compared.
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

    /** So long is waited for all nodes. */
    private static final long ALL_MILLIS = 5_000;

    private static final String MONITORING = "monitoring";
    private static final String POLICYMAKER = "policymaker";

    /** A variable part of the path. */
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

    /** A parameter of the query that is on or off. */
    public boolean asks(String name) {
        String value = query(name);
        return value != null && !value.equals("false");
    }

    /** A header's text, which HTTP carries as bytes: UTF-8 if they can be that. Null: it is not there. */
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

    /** The same, now that its body has come. */
    public Call with(byte[] newBody) {
        return new Call(broker, cluster, user, path, query, headers, newBody, memory);
    }

    /** The same, without what a list is asked for. */
    public Call withoutQuery() {
        return new Call(broker, cluster, user, path, Map.of(), headers, body, memory);
    }

    public Call withoutBody() {
        return new Call(broker, cluster, user, path, query, headers, new byte[0], memory);
    }

    /** The same with other parameters in the query; null takes one out. */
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

    // Who may.

    private boolean tagged(String... tags) {
        return user.tags().contains(User.ADMINISTRATOR) || Arrays.stream(tags).anyMatch(user.tags()::contains);
    }

    public boolean isMonitor() {
        return tagged(MONITORING);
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
        if (!tagged(POLICYMAKER)) {
            throw HttpError.notAuthorised("User not authorised to access object");
        }
    }

    /** Whether what is in a virtual host may be looked at. */
    public boolean sees(VirtualHost vhost) {
        return isMonitor() || user.mayEnter(vhost.name());
    }

    /** The virtual hosts that may be looked at, in the order of their names. */
    public List<VirtualHost> visibleVhosts() {
        return broker.catalog().vhosts().stream()
                .filter(this::sees)
                .sorted(Comparator.comparing(VirtualHost::name))
                .toList();
    }

    /** The user of the path. */
    public User namedUser() {
        User named = broker.catalog().user(at("user"));
        if (named == null) {
            throw HttpError.notFound();
        }
        return named;
    }

    /** The virtual host of the path, to look at. */
    public VirtualHost visibleVhost() {
        VirtualHost vhost = broker.catalog().vhost(at("vhost"));
        if (vhost == null) {
            throw HttpError.notFound();
        }
        if (!sees(vhost)) {
            throw HttpError.notAuthorised("User not authorised to access virtual host");
        }
        return vhost;
    }

    /** The virtual host of the path, to do something in it. */
    public VirtualHost vhost() {
        VirtualHost vhost = broker.catalog().vhost(at("vhost"));
        if (vhost == null) {
            throw new HttpError(404, "not_found", "vhost_not_found");
        }
        if (!user.mayEnter(vhost.name())) {
            throw HttpError.notAuthorised("User not authorised to access virtual host");
        }
        return vhost;
    }

    /** What the user may do in a virtual host, as on a channel. */
    public Authorization authorization(VirtualHost vhost) {
        return new Authorization(vhost, user.name(), user);
    }

    /** Lets the user do this to what has this name. */
    public void require(VirtualHost vhost, Permission.Operation operation, String kind, String name) {
        authorization(vhost).require(operation, kind, name);
    }

    /** Lets the user do this with this routing key. */
    public void requireTopic(VirtualHost vhost, Permission.Operation operation, String exchange, String key) {
        ExchangeRecord found = vhost.exchange(exchange);
        if (found != null) {
            authorization(vhost).requireTopic(found, operation, key);
        }
    }

    // What is done.

    /** Who asks, where a connection would: nobody's. */
    public ConnectionId operator() {
        return broker.operator();
    }

    /**
     * Has commands carried out, all or none, and waits until that is durable; with {@code await=all} in the query, until all nodes
     * that can be reached have made the changes.
     *
     * @throws HttpError 202 when some of these take long
     */
    public List<Change> carryOut(Command... commands) {
        List<Change> changes = await(broker.commands().administer(List.of(commands), user.name()));
        awaitAllIfAsked();
        return changes;
    }

    /** What {@link #carryOut} does about {@code await=all}, for changes that were made another way. */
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

    /** The names of those nodes that have not applied in time what this one has. */
    public List<String> awaitAll() {
        return await(cluster.awaitApplied(cluster.appliedIndex(), ALL_MILLIS));
    }

    /** Waits for an answer of the broker's. */
    public static <R> R await(CompletableFuture<R> answer) {
        try {
            return answer.get(PATIENCE_SECONDS, TimeUnit.SECONDS);
        } catch (ExecutionException e) {
            if (e.getCause() instanceof RefusedCommandException refused) {
                throw HttpError.of(refused.reason());
            } else if (e.getCause() instanceof AmqpException refused) {
                throw HttpError.of(refused);
            }
            throw new IllegalStateException(e.getCause());
        } catch (TimeoutException e) {
            throw new HttpError(
                    503,
                    "timeout",
                    "timed out after " + PATIENCE_SECONDS
                            + " s waiting for the broker; the operation may still take effect");
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new HttpError(503, "stopping", "the broker is shutting down");
        }
    }
}
