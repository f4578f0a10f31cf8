package io.jumpmq.session.amqp091;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.jumpmq.broker.OperatorChannel;
import io.jumpmq.broker.catalog.decision.Decisions;
import io.jumpmq.broker.cluster.Member;
import io.jumpmq.broker.message.Message;
import io.jumpmq.broker.node.NodeId;
import io.jumpmq.value.MessageProperties;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Direct replies to a requester on another node, which disconnects after its first reply. */
class RemoteReplyTest {
    private final TwoNodes nodes = new TwoNodes();
    private final SteppedPeer peer = new SteppedPeer(nodes.near);
    private final List<Message> replies = new ArrayList<>();
    private String address;

    @BeforeEach
    void awaitReply() throws IOException {
        NodeId far = nodes.far.broker().incarnation().node();
        Decisions.found(nodes.near.broker().catalog(), new UUID(1, 1), new Member(far, "n2", "two", 1, "test"))
                .forEach(nodes.near.broker().catalog()::apply);
        address = nodes.far.broker().replies().open("token", nodes.far.loop(), reply -> {
            replies.add(reply);
            nodes.far.broker().replies().close(address);
        });
        play("> open\n> 1 channel.open\n< 1 channel.open-ok");
    }

    private void play(String script) throws IOException {
        new ScriptedConversation("script", peer).play(script.lines().toList());
    }

    private String mandatoryReply() {
        return "> 1 basic.publish mandatory=true routing-key=" + address + "\n> 1 header size=0\n";
    }

    @Test
    void aMandatoryReplyIsReturnedBeforeItsConfirmOnlyWhenTheRequesterIsGone() throws IOException {
        play("> 1 confirm.select\n< 1 confirm.select-ok\n" + mandatoryReply() + "< 1 basic.ack delivery-tag=1");
        play(mandatoryReply() + "< 1 basic.return reply-code=312\n< 1 header\n< 1 basic.ack delivery-tag=2");
        assertThat(replies).hasSize(1);
    }

    @Test
    void aMandatoryReplyInATransactionIsReturnedOnlyWhenTheRequesterIsGone() throws IOException {
        play("> 1 tx.select\n< 1 tx.select-ok\n" + mandatoryReply() + "> 1 tx.commit\n< 1 tx.commit-ok");
        play(mandatoryReply() + "> 1 tx.commit\n< 1 basic.return reply-code=312\n< 1 header\n< 1 tx.commit-ok");
        assertThat(replies).hasSize(1);
    }

    @Test
    void anOperatorsReplyIsReportedAsRoutedOnlyIfItReachesTheRequester() {
        Message reply = BasicFormat.INSTANCE.message("", address.getBytes(UTF_8), MessageProperties.NONE, new byte[0]);
        for (boolean isAwaited : List.of(true, false)) {
            CompletableFuture<Boolean> routed = new OperatorChannel(nodes.near.broker())
                    .publish(nodes.near.vhost(), nodes.near.vhost().requireExchange(""), reply, "guest");
            nodes.near.advance(100);
            assertThat(routed).isCompletedWithValue(isAwaited);
        }
        assertThat(replies).hasSize(1);
    }
}
