package mirror;

import static org.apache.kafka.common.acl.AclOperation.ALL;
import static org.apache.kafka.common.acl.AclOperation.ALTER;
import static org.apache.kafka.common.acl.AclOperation.ALTER_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.CREATE;
import static org.apache.kafka.common.acl.AclOperation.DELETE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE;
import static org.apache.kafka.common.acl.AclOperation.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.acl.AclOperation.READ;
import static org.apache.kafka.common.acl.AclOperation.WRITE;
import static org.apache.kafka.common.resource.ResourceType.GROUP;
import static org.apache.kafka.common.resource.ResourceType.TOPIC;
import static org.apache.kafka.common.resource.ResourceType.TRANSACTIONAL_ID;

import harness.Acls;
import harness.Spec;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;

/** The ACLs of a mirror. It gets no more than in production. */
final class Permissions {
    private Permissions() {}

    /** What `productionkafka mirror permissions` prints. */
    static List<AclBinding> onSource(String user, List<String> topics, List<String> groups) {
        List<AclBinding> acls = new ArrayList<>();
        topics.forEach(topic -> acls.addAll(Acls.allowing(user, TOPIC, topic, READ, DESCRIBE_CONFIGS)));
        groups.forEach(group -> acls.addAll(Acls.allowing(user, GROUP, group, DESCRIBE)));
        acls.addAll(Acls.allowing(user, TOPIC, Mirror.PREFIX + "*", READ));
        acls.addAll(Acls.allowing(user, GROUP, Mirror.PREFIX + "*", DESCRIBE));
        return acls;
    }

    static List<AclBinding> forAllGroups(String user, AclOperation operation) {
        var all = new ResourcePattern(GROUP, ResourcePattern.WILDCARD_RESOURCE, PatternType.LITERAL);
        var entry = new AccessControlEntry("User:" + user, "*", operation, AclPermissionType.ALLOW);
        return List.of(new AclBinding(all, entry));
    }

    /** What the operator grants. */
    static List<AclBinding> onTarget(String name, Spec spec) {
        List<AclBinding> acls = new ArrayList<>();
        for (String topic : spec.topics) {
            String copy = spec.topicPrefix() + topic;
            acls.addAll(Acls.allowing(
                    name, TOPIC, copy, READ, WRITE, CREATE, ALTER, DELETE, DESCRIBE_CONFIGS, ALTER_CONFIGS));
        }
        spec.groups.forEach(group -> acls.addAll(Acls.allowing(name, GROUP, group, READ)));
        acls.addAll(Acls.allowing(name, TOPIC, Mirror.PREFIX + name, READ, WRITE, CREATE, ALTER));
        String workers = Workers.prefix(name);
        for (String topic : List.of(workers + "*", "mm2-offset-syncs." + workers + ".internal")) {
            acls.addAll(Acls.allowing(name, TOPIC, topic, READ, WRITE, CREATE, DESCRIBE_CONFIGS));
        }
        acls.addAll(Acls.allowing(name, TRANSACTIONAL_ID, "connect-cluster-" + workers, WRITE, DESCRIBE));
        for (String own : List.of(Mirror.PREFIX + name, Mirror.PREFIX + name + ":*", workers + "*")) {
            acls.addAll(Acls.allowing(name, GROUP, own, READ));
            acls.addAll(Acls.allowing(name, TRANSACTIONAL_ID, own, WRITE, DESCRIBE));
        }
        return acls;
    }

    /** Hides the reports of all scenarios but the one with this id. An old mirror takes any report for that of its peer. */
    static List<AclBinding> hidingOtherScenarios(String user, String id) {
        List<AclBinding> acls = new ArrayList<>();
        for (int length = 1; length < id.length(); length++) {
            for (int digit = 0; digit < 10; digit++) {
                String other = id.substring(0, length) + digit;
                if (!id.startsWith(other)) {
                    acls.add(Acls.denying(user, TOPIC, Mirror.PREFIX + other + "*", ALL));
                }
            }
        }
        return acls;
    }
}
