package io.jumpmq.session;

import io.jumpmq.broker.Broker;
import io.jumpmq.broker.request.Receipt;
import io.jumpmq.broker.request.Receipts;
import java.util.OptionalLong;

/** Gives out the receipts of one channel or link. It registers that holder with its first receipt. */
public final class ReceiptIssuer {
    private final Admitted connection;
    private final Receipts.Holder holder;

    /** The holder's number, while it is registered. */
    private OptionalLong number = OptionalLong.empty();

    public ReceiptIssuer(Admitted connection, Receipts.Holder holder) {
        this.connection = connection;
        this.holder = holder;
    }

    public Receipt receiptOf(long tag) {
        if (number.isEmpty()) {
            number = OptionalLong.of(broker().receipts()
                    .open(GeneratedNames::number, connection.context().loop(), connection.requester(), holder));
        }
        return new Receipt(broker().incarnation().node(), number.getAsLong(), tag);
    }

    public boolean hasIssued(Receipt receipt) {
        return number.isPresent() && receipt.equals(receiptOf(receipt.tag()));
    }

    /** Ends all its receipts. */
    public void close() {
        number.ifPresent(broker().receipts()::close);
        number = OptionalLong.empty();
    }

    private Broker broker() {
        return connection.context().broker();
    }
}
