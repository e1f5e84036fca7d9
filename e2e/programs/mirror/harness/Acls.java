package harness;

import java.util.Arrays;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** The ACLs of a cluster. In names of resources, a `*` at the end stands for any text. */
public final class Acls {
    private final Admin admin;

    Acls(Admin admin) {
        this.admin = admin;
    }

    public static List<AclBinding> allowing(String user, ResourceType type, String name, AclOperation... operations) {
        return Arrays.stream(operations)
                .map(operation -> binding(user, type, name, operation, AclPermissionType.ALLOW))
                .toList();
    }

    public static AclBinding denying(String user, ResourceType type, String name, AclOperation operation) {
        return binding(user, type, name, operation, AclPermissionType.DENY);
    }

    private static AclBinding binding(
            String user, ResourceType type, String name, AclOperation operation, AclPermissionType permission) {
        var pattern = name.endsWith("*") && name.length() > 1
                ? new ResourcePattern(type, name.replace("*", ""), PatternType.PREFIXED)
                : new ResourcePattern(type, name, PatternType.LITERAL);
        return new AclBinding(pattern, new AccessControlEntry("User:" + user, "*", operation, permission));
    }

    /** Creates ACLs. Returns the step that deletes them. */
    public Wait.Step add(List<AclBinding> acls) throws Exception {
        Wait.until("ACLs are created", () -> admin.createAcls(acls).all().get());
        var filters = acls.stream().map(AclBinding::toFilter).toList();
        return () -> Wait.until(
                "ACLs are deleted", () -> admin.deleteAcls(filters).all().get());
    }
}
