package io.jumpmq.cluster.link;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Records a lane's events as text. It throws when it receives the message "bad". Of the optional {@linkplain
 * Lane#extend extension messages}, it understands only number 7.
 */
final class LaneRecorder implements LaneHandler {
    static final int KNOWN_EXTENSION = 7;

    final List<String> told = new ArrayList<>();
    private @Nullable Lane lane;

    Lane lane() {
        return Objects.requireNonNull(lane);
    }

    static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.UTF_8);
    }

    @Override
    public void opened(Lane opened) {
        lane = opened;
        told.add("opened");
    }

    @Override
    public void received(ByteBuf message) {
        String text = message.toString(StandardCharsets.UTF_8);
        if (text.equals("bad")) {
            throw new IllegalArgumentException("cannot be read");
        }
        told.add(text);
    }

    @Override
    public boolean extended(int extension, ByteBuf content) {
        if (extension == KNOWN_EXTENSION) {
            told.add("+" + content.toString(StandardCharsets.UTF_8));
        }
        return extension == KNOWN_EXTENSION;
    }

    @Override
    public void writable() {
        told.add("writable");
    }

    @Override
    public void closed(String reason) {
        told.add("closed: " + reason);
    }
}
