package io.jumpmq.management;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Where a definitions file states a fact twice, or an existing object keeps it, an edit takes effect or is reported. */
@Tag("slow")
class RepeatedFactsTest extends BrokerScene {
    private JsonNode report(String path, String file) {
        return api.post(path + "?report=true", json(file)).expect(200).json();
    }

    private List<String> warnings(String file) {
        return report("definitions", file).path("warnings").findValuesAsText("reason");
    }

    private static String queue(String name, String fields) {
        return "{'queues':[{'vhost':'/','name':'" + name + "'," + fields + "}]}";
    }

    @Test
    void aQueuesTypeTakesEffectUnlessItsArgumentSaysOtherwise() {
        assertThat(warnings(queue("same", "'type':'quorum','arguments':{'x-queue-type':'quorum'}")))
                .isEmpty();
        assertThat(warnings(queue("module", "'type':'rabbit_quorum_queue'"))).isEmpty();
        assertThat(warnings(queue("edited", "'type':'quorum','arguments':{'x-queue-type':'classic'}")))
                .containsExactly(
                        "the type quorum is ignored, because the argument x-queue-type is classic; give both the same value");
        assertThat(warnings(queue("misspelt", "'type':'qourum'")))
                .singleElement()
                .asString()
                .startsWith("the type 'qourum' is unknown");

        assertThat(List.of("same", "module", "edited", "misspelt"))
                .map(name -> get("queues/%2F/" + name).path("type").asText())
                .containsExactly("quorum", "quorum", "classic", "classic");
    }

    @Test
    void argumentsThatAChangedQueueAcceptsButKeepsAreReportedWithACommandThatWorks() {
        String earlier = queue("q", "'arguments':{'x-max-length':5}");
        assertThat(warnings(earlier)).isEmpty();
        run("queues change q x-max-length=9");

        assertThat(warnings(earlier))
                .containsExactly("it exists, and keeps its arguments: x-max-length is 9, and 5 in the file. To apply"
                        + " the file's, run \"jumpmq queues change q x-max-length=5\"");

        run("queues change q x-max-length=5");
        assertThat(warnings(earlier)).isEmpty();
    }

    @Test
    void anEditedArgumentOfAnExistingExchangeIsReported() {
        declareRing("x", "'hash-header':'a'").expect(201);

        assertThat(warnings(api.get("definitions").text().replace("\"hash-header\":\"a\"", "'hash-header':'b'")))
                .containsExactly("it exists, and keeps its arguments: hash-header is a, and b in the file. An exchange"
                        + " cannot be changed in place");
    }

    @Test
    void aVirtualHostsMetadataIsReportedWhereItsFieldsDiffer() {
        assertThat(warnings("{'vhosts':[{'name':'v','description':'d','tags':'a,b','default_queue_type':'undefined',"
                        + "'metadata':{'description':'d','tags':['b','a'],'default_queue_type':'classic'}}]}"))
                .isEmpty();
        assertThat(warnings("{'vhosts':[{'name':'v','description':'d','tags':[],'default_queue_type':'classic',"
                        + "'metadata':{'description':'new','tags':['new'],'default_queue_type':'quorum'}}]}"))
                .map(warning -> warning.substring(0, warning.indexOf(' ')))
                .containsExactly("metadata.description", "metadata.tags", "metadata.default_queue_type");
    }

    @Test
    void anImportSaysThatItKeepsAProtection() {
        assertThat(warnings("{'vhosts':[{'name':'v','metadata':{'protected_from_deletion':true}}]}"))
                .isEmpty();
        assertThat(warnings("{'vhosts':[{'name':'v','metadata':{'protected_from_deletion':false}}]}"))
                .singleElement()
                .asString()
                .contains("stays protected", "DELETE /api/vhosts/NAME/deletion/protection");
        api.delete("vhosts/v/deletion/protection").expect(204);
        api.delete("vhosts/v").expect(204);
    }

    @Test
    void theExportOfOneVirtualHostSaysThatItDoesNotChangeThatHost() {
        ObjectNode file = (ObjectNode) get("definitions/%2F");
        assertThat(report("definitions/%2F", file.toString()).path("warnings")).isEmpty();

        file.withObject("metadata").put("default_queue_type", "quorum");

        assertThat(report("definitions/%2F", file.toString()).path("warnings").toString())
                .contains("does not change its default_queue_type");
    }

    @Test
    void theParameterWithAVirtualHostsLimitsWins() {
        api.put("vhosts/v", "{}");
        api.put("vhost-limits/v/max-queues", json("{'value':5}")).expect(204);

        assertThat(
                        warnings(
                                "{'vhosts':[{'name':'v','limits':{'max-queues':5}}],"
                                        + "'parameters':[{'vhost':'v','component':'vhost-limits','name':'limits','value':{'max-queues':9}}]}"))
                .containsExactly("its limits are ignored, because parameters[0] ('limits') sets other ones");
        assertThat(get("vhost-limits/v").at("/0/value/max-queues").asInt()).isEqualTo(9);
    }

    @Test
    void theTopLevelLimitsOfRabbitMqsExportAreReportedIfTheParameterDiffers() {
        String file = "{'limits':{'max-queues':%s},'parameters':"
                + "[{'vhost':'/','component':'vhost-limits','name':'limits','value':{'max-queues':%s}}]}";
        assertThat(warnings(file.formatted("100", "100"))).isEmpty();
        assertThat(warnings(file.formatted("50", "100")))
                .singleElement()
                .asString()
                .contains("ignored", "vhost-limits");
    }

    @Test
    void theUneditedExportOfAChangedQueueGetsNoWarning() {
        api.put("queues/%2F/q", json("{'durable':true}")).expect(201);
        run("queues change q x-message-ttl=5000 --yes");
        String export = get("definitions").toString();
        assertThat(export).contains("earlier_arguments");
        api.delete("queues/%2F/q").expect(204);

        api.post("definitions", export).expect(204);
    }

    @Test
    void aWholeNumberMayHaveAPoint() {
        assertThat(
                        warnings(
                                "{'policies':[{'vhost':'/','name':'p','pattern':'x','priority':5.0,'definition':{'max-length':1}}]}"))
                .isEmpty();
        assertThat(get("policies/%2F/p").path("priority").asInt()).isEqualTo(5);
    }

    @Test
    void anElementThatTheFileRepeatsIsCountedOnce() {
        String policy = "{'vhost':'/','name':'p','pattern':'^q','definition':{'max-length':%d}}";
        String binding = "{'vhost':'/','source':'amq.headers','destination':'q','arguments':{'h':%d}}";

        JsonNode report = report(
                "definitions",
                ("{'policies':[" + policy + "," + policy
                                + "],'queues':[{'vhost':'/','name':'q'},{'vhost':'/','name':'q'}]," + "'bindings':["
                                + binding + "," + binding + "," + binding + "]}")
                        .formatted(1, 2, 1, 1, 2));

        assertThat(report.path("summary").asText()).isEqualTo("Imported 1 policy, 1 queue, 2 bindings.");
        assertThat(report.path("warnings").findValuesAsText("reason"))
                .containsExactly("a later element of the file replaces it: policies[1] ('p')");
        assertThat(get("policies/%2F/p").at("/definition/max-length").asInt()).isEqualTo(2);
    }
}
