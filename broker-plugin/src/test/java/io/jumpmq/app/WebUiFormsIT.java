package io.jumpmq.app;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import io.jumpmq.management.Api;
import java.nio.file.Path;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the rules that all forms and lists of the web pages follow, in a real {@link Browser}. */
@Tag("slow")
class WebUiFormsIT {
    @AutoClose
    private final JumpMq broker =
            JumpMq.builder().host("127.0.0.1").port(0).management(0).start();

    @TempDir
    private Path folder = Path.of("");

    @BeforeEach
    void needBrowser() throws Exception {
        Browser.assumeInstalled(folder);
    }

    private void play(String scenario) throws Exception {
        Browser.play("web-ui-forms.js", scenario, broker, folder);
    }

    @Test
    void addingReplacesNothingAndEditingChangesOnlyWhatTheUserHasChanged() throws Exception {
        play("editing");
    }

    @Test
    void numbersPayloadsAndKeysPassThroughUnchanged() throws Exception {
        play("data");
    }

    @Test
    void everyFormSaysSoIfItHasNoEffectAndIgnoresNoTypedValue() throws Exception {
        play("notices");
    }

    @Test
    void aUserIsOfferedOnlyWhatTheBrokerAllows() throws Exception {
        play("offers");
    }

    @Test
    void theChosenVirtualHostAppliesToEveryPage() throws Exception {
        Api.of(broker).put("vhosts/foreign", "").expect(201);
        ConnectionFactory factory = new ConnectionFactory();
        factory.setUri(broker.uri());
        factory.setVirtualHost("foreign");
        try (Connection connection = factory.newConnection("foreign-client")) {
            Channel channel = connection.createChannel();
            channel.queueDeclare("foreign-consumed", true, false, false, null);
            channel.basicConsume("foreign-consumed", (tag, got) -> {}, tag -> {});
            play("scope");
        }
    }
}
