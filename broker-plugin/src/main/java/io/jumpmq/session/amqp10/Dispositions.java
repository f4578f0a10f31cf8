package io.jumpmq.session.amqp10;

import java.util.Arrays;
import org.apache.qpid.proton.amqp.UnsignedInteger;
import org.apache.qpid.proton.amqp.transport.DeliveryState;
import org.apache.qpid.proton.amqp.transport.Disposition;
import org.apache.qpid.proton.amqp.transport.Role;
import org.jspecify.annotations.Nullable;

/**
 * Merges dispositions of single deliveries into ranges, because the store confirms thousands of messages at once and in
 * any order. It buffers consecutive dispositions that have the same session, role and state.
 */
final class Dispositions {
    /** Receives one disposition for each range. */
    interface Output {
        void write(int channel, Disposition disposition);
    }

    private final Output output;
    private int channel;
    private Role role = Role.SENDER;
    private boolean settled;
    private @Nullable DeliveryState state;

    /** Delivery ids as offsets from the first one, so that they sort correctly when ids wrap around. */
    private int[] offsets = new int[16];

    private int first;
    private int count;

    Dispositions(Output output) {
        this.output = output;
    }

    /** Adds the disposition of a single delivery. The object is not retained. */
    void add(int newChannel, Disposition disposition) {
        if (count > 0
                && (channel != newChannel
                        || role != disposition.getRole()
                        || settled != disposition.getSettled()
                        || state != disposition.getState())) {
            flush();
        }
        int id = disposition.getFirst().intValue();
        if (count == 0) {
            channel = newChannel;
            role = disposition.getRole();
            settled = disposition.getSettled();
            state = disposition.getState();
            first = id;
        } else if (count == offsets.length) {
            offsets = Arrays.copyOf(offsets, count * 2);
        }
        offsets[count++] = id - first;
    }

    /** Writes the buffered dispositions as ranges. */
    void flush() {
        if (count == 0) {
            return;
        }
        Arrays.sort(offsets, 0, count);
        int start = 0;
        for (int i = 1; i <= count; i++) {
            if (i == count || offsets[i] != offsets[i - 1] + 1) {
                write(first + offsets[start], first + offsets[i - 1]);
                start = i;
            }
        }
        count = 0;
        state = null;
        if (offsets.length > 1024) {
            offsets = new int[16];
        }
    }

    private void write(int from, int to) {
        Disposition range = new Disposition();
        range.setRole(role);
        range.setFirst(UnsignedInteger.valueOf(from));
        if (from != to) {
            range.setLast(UnsignedInteger.valueOf(to));
        }
        range.setSettled(settled);
        range.setState(state);
        output.write(channel, range);
    }
}
