package io.jumpmq.management.api.connections;

import io.jumpmq.broker.catalog.IgnoredSettings;
import io.jumpmq.broker.catalog.QueueRecord;
import io.jumpmq.broker.catalog.VirtualHost;
import io.jumpmq.management.api.common.Documents;
import io.jumpmq.management.api.common.Listing;
import io.jumpmq.management.api.common.ScatterGather;
import io.jumpmq.management.http.Answer;
import io.jumpmq.management.http.Call;
import io.jumpmq.management.http.HttpError;
import io.jumpmq.management.http.Json;
import io.jumpmq.management.http.Routes;
import io.jumpmq.management.node.Node;
import io.jumpmq.management.stats.SampleRanges;
import io.jumpmq.management.stats.Statistics;
import io.jumpmq.security.DistinguishedName;
import io.jumpmq.session.ChannelInfo;
import io.jumpmq.session.ConnectionInfo;
import io.jumpmq.session.Connections;
import io.jumpmq.session.ConsumerInfo;
import io.jumpmq.session.LinkInfo;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Predicate;
import javax.security.auth.x500.X500Principal;
import org.jspecify.annotations.Nullable;

/**
 * {@code /connections}, {@code /channels} and {@code /consumers}. Users without the monitoring tag see only their own
 * connections, channels and consumers.
 */
public final class ConnectionResources {
    private static final String NAME = "name";
    private static final String TAG = "consumer_tag";

    private final Node node;
    private final ScatterGather gathering;
    private final Statistics statistics;

    public ConnectionResources(Node node, ScatterGather gathering, Statistics statistics) {
        this.node = node;
        this.gathering = gathering;
        this.statistics = statistics;
    }

    /** A channel with its connection. */
    private record Channel(ConnectionInfo connection, ChannelInfo channel) {
        String name() {
            return connection.name() + " (" + channel.number() + ")";
        }
    }

    private record Consumer(Channel channel, ConsumerInfo consumer) {}

    public void addTo(Routes routes) {
        list(routes, "/connections", call -> connections(call, connection -> true), NAME);
        list(
                routes,
                "/vhosts/{vhost}/connections",
                call -> {
                    String vhost = call.visibleVhost().name();
                    return connections(call, connection -> connection.vhost().equals(vhost));
                },
                NAME);
        list(
                routes,
                "/connections/username/{user}",
                call -> connections(call, connection -> connection.user().equals(call.at("user"))),
                NAME);
        list(routes, "/channels", call -> channels(call, channels(call)), NAME);
        list(
                routes,
                "/vhosts/{vhost}/channels",
                call -> {
                    String vhost = call.visibleVhost().name();
                    return channels(
                            call,
                            channels(call).stream()
                                    .filter(channel ->
                                            channel.connection.vhost().equals(vhost))
                                    .toList());
                },
                NAME);
        list(routes, "/consumers", call -> consumers(call, consumer -> true), TAG);
        list(
                routes,
                "/consumers/{vhost}",
                call -> {
                    String vhost = call.visibleVhost().name();
                    return consumers(call, consumer -> consumer.queue().vhost().equals(vhost));
                },
                TAG);
        one(routes, "/connections/{name}", this::oneConnection);
        one(routes, "/connections/{name}/channels", call -> channels(call, channelsOf(one(call))));
        one(routes, "/connections/{name}/sessions", call -> Answer.of(sessions(one(call))));
        one(routes, "/channels/{name}", this::oneChannel);
        routes.delete("/connections/{name}", gathering.any("close /connections/{name}", this::close))
                .delete(
                        "/connections/username/{user}",
                        gathering.all(
                                "close /connections/username/{user}",
                                this::closeAllOf,
                                call -> call,
                                (call, all) -> Answer.done()));
    }

    private void list(Routes routes, String path, Function<Call, Answer> part, String order) {
        routes.get(path, gathering.list(path, part, order));
    }

    private void one(Routes routes, String path, Function<Call, Answer> part) {
        routes.get(path, gathering.any(path, part));
    }

    private List<ConnectionInfo> visible(Call call) {
        return statistics.connections().stream()
                .filter(connection -> maySee(call, connection))
                .toList();
    }

    public static boolean maySee(Call call, ConnectionInfo connection) {
        return call.isMonitor()
                || (connection.user().equals(call.user().name()) && call.user().mayEnter(connection.vhost()));
    }

    private Answer connections(Call call, Predicate<ConnectionInfo> which) {
        SampleRanges ranges = SampleRanges.of(call);
        return Listing.found(
                call,
                visible(call).stream().filter(which).toList(),
                ConnectionInfo::name,
                connection -> names(connection, connection.name()),
                item -> connection(item, ranges));
    }

    /**
     * The names against which a list's name filter is matched: {@code own}, which name the listed connection or
     * channel, and the client-provided connection name.
     */
    private static List<String> names(ConnectionInfo connection, String... own) {
        List<String> names = new ArrayList<>(List.of(own));
        if (connection.clientName() != null) {
            names.add(connection.clientName());
        }
        return names;
    }

    private ConnectionInfo one(Call call) {
        return visible(call).stream()
                .filter(connection -> connection.name().equals(call.at("name")))
                .findFirst()
                .orElseThrow(HttpError::notFound);
    }

    private static List<Channel> channelsOf(ConnectionInfo connection) {
        return connection.channels().stream()
                .map(channel -> new Channel(connection, channel))
                .toList();
    }

    private List<Channel> channels(Call call) {
        return visible(call).stream()
                .flatMap(connection -> channelsOf(connection).stream())
                .toList();
    }

    private Answer channels(Call call, List<Channel> channels) {
        SampleRanges ranges = SampleRanges.of(call);
        return Listing.found(
                call,
                channels,
                Channel::name,
                channel -> names(channel.connection, channel.name()),
                item -> channel(item, ranges));
    }

    /** The sessions of an AMQP 1.0 connection, in RabbitMQ's format. Other protocols have none. */
    private static List<Map<String, @Nullable Object>> sessions(ConnectionInfo connection) {
        List<Map<String, @Nullable Object>> sessions = new ArrayList<>();
        for (ChannelInfo session :
                connection.protocol().equals("AMQP 1-0") ? connection.channels() : List.<ChannelInfo>of()) {
            Map<String, @Nullable Object> map = new LinkedHashMap<>();
            map.put("channel_number", session.number());
            map.put("outgoing_unsettled_deliveries", session.unacknowledged());
            map.put("incoming_links", links(session, true));
            map.put("outgoing_links", links(session, false));
            sessions.add(map);
        }
        return sessions;
    }

    private static List<Map<String, @Nullable Object>> links(ChannelInfo session, boolean incoming) {
        List<Map<String, @Nullable Object>> links = new ArrayList<>();
        for (LinkInfo link : session.links()) {
            if (link.incoming() == incoming) {
                Map<String, @Nullable Object> map = new LinkedHashMap<>();
                map.put("link_name", link.name());
                map.put(incoming ? "target_address" : "source_address", link.address());
                map.put(incoming ? "snd_settle_mode" : "send_settled", incoming ? mode(link) : link.settled());
                map.put("credit", link.credit());
                map.put(incoming ? "unconfirmed_messages" : "unsettled_messages", link.unsettled());
                links.add(map);
            }
        }
        return links;
    }

    private static String mode(LinkInfo link) {
        return link.settled() ? "settled" : "unsettled";
    }

    private Answer oneConnection(Call call) {
        return Listing.of(call, connection(one(call), SampleRanges.of(call)));
    }

    private Answer oneChannel(Call call) {
        Channel found = channels(call).stream()
                .filter(channel -> channel.name().equals(call.at("name")))
                .findFirst()
                .orElseThrow(HttpError::notFound);
        Map<String, @Nullable Object> map = channel(found, SampleRanges.of(call));
        map.put(
                "consumer_details",
                found.channel.consumers().stream()
                        .map(consumer -> consumer(node, new Consumer(found, consumer)))
                        .toList());
        return Listing.of(call, map);
    }

    private Answer consumers(Call call, Predicate<ConsumerInfo> which) {
        List<Consumer> all = new ArrayList<>();
        for (ConnectionInfo connection : visible(call)) {
            VirtualHost vhost = node.broker().catalog().vhost(connection.vhost());
            if (vhost != null && call.sees(vhost)) {
                channelsOf(connection)
                        .forEach(channel -> channel.channel.consumers().stream()
                                .filter(which)
                                .forEach(consumer -> all.add(new Consumer(channel, consumer))));
            }
        }
        return Listing.found(
                call,
                all,
                consumer -> consumer.consumer.tag(),
                consumer -> names(
                        consumer.channel.connection,
                        consumer.consumer.tag(),
                        consumer.channel.name(),
                        consumer.consumer.queue().name()),
                consumer -> consumer(node, consumer));
    }

    /** The documents of one queue's consumers. */
    public static List<Map<String, @Nullable Object>> consumersOf(
            Node node, QueueRecord queue, List<ConnectionInfo> connections) {
        List<Map<String, @Nullable Object>> all = new ArrayList<>();
        for (ConnectionInfo connection : connections) {
            for (Channel channel : channelsOf(connection)) {
                for (ConsumerInfo consumer : channel.channel.consumers()) {
                    if (consumer.queue() == queue) {
                        all.add(consumer(node, new Consumer(channel, consumer)));
                    }
                }
            }
        }
        return all;
    }

    private Answer close(Call call) {
        ConnectionInfo connection = one(call);
        if (!connection.user().equals(call.user().name())) {
            call.requireAdministrator();
        }
        shutDown(other -> other.id().equals(connection.id()), call);
        return Answer.done();
    }

    private Answer closeAllOf(Call call) {
        call.requireAdministrator();
        shutDown(connection -> connection.user().equals(call.at("user")), call);
        return Answer.done();
    }

    /** Closes the matching connections. Each client receives the reason, cut to the length of a reply text. */
    private void shutDown(Predicate<ConnectionInfo> which, Call call) {
        String given = call.header("X-Reason");
        String reason = given == null ? "Closed via management plugin" : given;
        for (Connections.Live live : node.connections().all()) {
            live.loop()
                    .submit(
                            (Connections.Live asked) -> {
                                ConnectionInfo info = asked.describe();
                                if (info != null && which.test(info)) {
                                    asked.shutDown(reason);
                                }
                            },
                            live);
        }
    }

    private Map<String, @Nullable Object> connection(ConnectionInfo connection, SampleRanges ranges) {
        ConnectionInfo.Socket socket = connection.socket();
        ConnectionInfo.Tls tls = socket.tls();
        X509Certificate certificate = tls == null ? null : tls.certificate();
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", connection.name());
        map.put("vhost", connection.vhost());
        map.put("user", connection.user());
        map.put("user_who_performed_action", connection.user());
        map.put("node", node.name());
        map.put("type", "network");
        map.put("protocol", connection.protocol());
        map.put("state", connection.state().toString());
        map.put("auth_mechanism", connection.mechanism());
        map.put("connected_at", connection.connectedAtMillis());
        map.put("channels", connection.channels().size());
        map.put("channel_max", connection.channelMax());
        map.put("frame_max", connection.frameMaxBytes());
        map.put("timeout", connection.heartbeatSeconds());
        map.put("client_properties", Json.of(connection.clientProperties()));
        addClientName(map, connection);
        map.put("peer_host", socket.peer().getAddress().getHostAddress());
        map.put("peer_port", socket.peer().getPort());
        map.put("host", socket.local().getAddress().getHostAddress());
        map.put("port", socket.local().getPort());
        map.put("ssl", tls != null);
        map.put("ssl_protocol", tls == null ? null : tls.protocol());
        map.put("ssl_cipher", tls == null ? null : tls.cipher());
        map.put("ssl_hash", null);
        map.put("ssl_key_exchange", null);
        map.put("peer_cert_subject", certificate == null ? null : name(certificate.getSubjectX500Principal()));
        map.put("peer_cert_issuer", certificate == null ? null : name(certificate.getIssuerX500Principal()));
        map.put("peer_cert_validity", certificate == null ? null : validity(certificate));
        map.put("recv_cnt", socket.reads());
        map.put("send_cnt", socket.writes());
        map.put("send_pend", 0);
        statistics.describeOctets(map, connection, ranges);
        return map;
    }

    private static String name(X500Principal principal) {
        return DistinguishedName.of(principal).toString();
    }

    private static String validity(X509Certificate certificate) {
        return certificate.getNotBefore().toInstant() + " - "
                + certificate.getNotAfter().toInstant();
    }

    private Map<String, @Nullable Object> channel(Channel one, SampleRanges ranges) {
        ConnectionInfo connection = one.connection;
        ChannelInfo channel = one.channel;
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", one.name());
        map.put("number", channel.number());
        map.put("vhost", connection.vhost());
        map.put("user", connection.user());
        map.put("user_who_performed_action", connection.user());
        map.put("node", node.name());
        map.put("state", connection.state() == ConnectionInfo.State.FLOW ? "flow" : "running");
        map.put("confirm", channel.confirms());
        map.put("transactional", channel.transactional());
        map.put("prefetch_count", channel.prefetch());
        map.put("global_prefetch_count", channel.channelPrefetch());
        map.put("consumer_count", channel.consumers().size());
        map.put("messages_unacknowledged", channel.unacknowledged());
        map.put("messages_unconfirmed", channel.unconfirmed());
        map.put("messages_uncommitted", channel.uncommitted());
        map.put("acks_uncommitted", channel.acksUncommitted());
        map.put("connection_details", details(connection));
        Long idleSince = statistics.idleSince(channel.counters());
        if (idleSince != null) {
            map.put("idle_since", Documents.time(idleSince));
        }
        map.put("message_stats", statistics.describe(channel.counters(), ranges));
        return map;
    }

    private static Map<String, @Nullable Object> details(ConnectionInfo connection) {
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("name", connection.name());
        map.put("peer_host", connection.socket().peer().getAddress().getHostAddress());
        map.put("peer_port", connection.socket().peer().getPort());
        addClientName(map, connection);
        return map;
    }

    private static void addClientName(Map<String, @Nullable Object> map, ConnectionInfo connection) {
        if (connection.clientName() != null) {
            map.put("user_provided_name", connection.clientName());
        }
    }

    private static Map<String, @Nullable Object> consumer(Node node, Consumer one) {
        ConsumerInfo consumer = one.consumer;
        ConnectionInfo connection = one.channel.connection;
        Map<String, @Nullable Object> channel = new LinkedHashMap<>();
        channel.put("name", one.channel.name());
        channel.put("number", one.channel.channel.number());
        channel.put("node", node.name());
        channel.put("user", connection.user());
        channel.put("connection_name", connection.name());
        channel.put("peer_host", connection.socket().peer().getAddress().getHostAddress());
        channel.put("peer_port", connection.socket().peer().getPort());
        addClientName(channel, connection);
        Map<String, @Nullable Object> map = new LinkedHashMap<>();
        map.put("consumer_tag", consumer.tag());
        map.put(
                "queue",
                Map.of(
                        "name",
                        consumer.queue().name(),
                        "vhost",
                        consumer.queue().vhost()));
        map.put("ack_required", !consumer.noAck());
        map.put("exclusive", consumer.exclusive());
        map.put("prefetch_count", consumer.prefetch());
        map.put("consumer_timeout", consumer.timeoutMillis());
        map.put("active", consumer.active());
        String activeStatus = consumer.queue().hasSingleActiveConsumer() ? "single_active" : "up";
        map.put("activity_status", consumer.active() ? activeStatus : "waiting");
        map.put("arguments", Json.of(consumer.arguments()));
        Documents.ignored(map, IgnoredSettings.ofConsumer(consumer.queue(), consumer.arguments()));
        map.put("channel_details", channel);
        return map;
    }
}
