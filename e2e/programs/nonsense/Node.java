package nonsense;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ApiVersionsResponseData.ApiVersion;
import org.apache.kafka.common.message.DescribeClusterResponseData;
import org.apache.kafka.common.message.DescribeClusterResponseData.DescribeClusterBroker;
import org.apache.kafka.common.message.DescribeQuorumResponseData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.PartitionData;
import org.apache.kafka.common.message.DescribeQuorumResponseData.ReplicaState;
import org.apache.kafka.common.message.DescribeQuorumResponseData.TopicData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** Answers as a node does that leads a quorum of its own and has nothing. */
record Node(int id) {
    void answer(RequestHeader request, OutputStream out) throws IOException {
        send(frame(request, right(request.apiKey())), out);
    }

    private ApiMessage right(ApiKeys api) {
        return switch (api) {
            case API_VERSIONS -> versions();
            case DESCRIBE_QUORUM -> quorum();
            case DESCRIBE_CLUSTER -> cluster();
            default -> api.messageType.newResponse();
        };
    }

    static ApiVersionsResponseData versions() {
        ApiVersionsResponseData versions = new ApiVersionsResponseData();
        for (ApiKeys api : ApiKeys.brokerApis()) {
            versions.apiKeys().add(version(api));
        }
        return versions;
    }

    static ApiVersion version(ApiKeys api) {
        return new ApiVersion()
                .setApiKey(api.id)
                .setMinVersion(api.oldestVersion())
                .setMaxVersion(api.latestVersion());
    }

    private DescribeClusterResponseData cluster() {
        DescribeClusterResponseData cluster = new DescribeClusterResponseData().setControllerId(id);
        cluster.brokers()
                .add(new DescribeClusterBroker()
                        .setBrokerId(id)
                        .setHost("localhost")
                        .setPort(9091));
        return cluster;
    }

    private DescribeQuorumResponseData quorum() {
        long now = System.currentTimeMillis();
        ReplicaState own = new ReplicaState()
                .setReplicaId(id)
                .setLogEndOffset(9)
                .setLastFetchTimestamp(now)
                .setLastCaughtUpTimestamp(now);
        PartitionData partition = new PartitionData()
                .setLeaderId(id)
                .setLeaderEpoch(1)
                .setHighWatermark(9)
                .setCurrentVoters(List.of(own));
        TopicData topic = new TopicData().setTopicName("__cluster_metadata").setPartitions(List.of(partition));
        return new DescribeQuorumResponseData().setTopics(List.of(topic));
    }

    /** The answer with its header, without its length. */
    static ByteBuffer frame(RequestHeader request, ApiMessage answer) {
        short version = request.apiVersion();
        short headerVersion = request.apiKey().responseHeaderVersion(version);
        return RequestUtils.serialize(request.toResponseHeader().data(), headerVersion, answer, version);
    }

    static void send(ByteBuffer frame, OutputStream out) throws IOException {
        out.write(ByteBuffer.allocate(Integer.BYTES).putInt(frame.remaining()).array());
        out.write(frame.array(), frame.arrayOffset() + frame.position(), frame.remaining());
        out.flush();
    }
}
