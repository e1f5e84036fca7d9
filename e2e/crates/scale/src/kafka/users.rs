//! Responses about passwords and ACLs.

use kafka_protocol::messages::alter_user_scram_credentials_response::AlterUserScramCredentialsResult;
use kafka_protocol::messages::create_acls_request::AclCreation;
use kafka_protocol::messages::create_acls_response::AclCreationResult;
use kafka_protocol::messages::describe_acls_response::{AclDescription, DescribeAclsResource};
use kafka_protocol::messages::describe_user_scram_credentials_response::{
    CredentialInfo, DescribeUserScramCredentialsResult,
};
use kafka_protocol::messages::{
    AlterUserScramCredentialsRequest, AlterUserScramCredentialsResponse, CreateAclsRequest, CreateAclsResponse,
    DescribeAclsRequest, DescribeAclsResponse, DescribeUserScramCredentialsResponse,
};
use serde_json::Value;

use super::state::Cluster;
use crate::api::{items, text};

/// The protocol's number for a word in the ACLs of the run's users. 0 means unknown.
fn code(word: &str) -> i8 {
    match word {
        "Topic" => 2,
        "Literal" | "Allow" | "Read" => 3,
        "Write" => 4,
        "Describe" => 8,
        _ => 0,
    }
}

impl Cluster {
    pub fn describe_passwords(&self) -> DescribeUserScramCredentialsResponse {
        let users = self.passwords.iter().map(|(user, passwords)| {
            let passwords = passwords.iter().map(|(mechanism, iterations)| {
                CredentialInfo::default()
                    .with_mechanism(*mechanism)
                    .with_iterations(*iterations)
            });
            DescribeUserScramCredentialsResult::default()
                .with_user(user.clone())
                .with_credential_infos(passwords.collect())
        });
        DescribeUserScramCredentialsResponse::default().with_results(users.collect())
    }

    pub fn set_passwords(&mut self, request: AlterUserScramCredentialsRequest) -> AlterUserScramCredentialsResponse {
        let mut results = Vec::new();
        for upsertion in request.upsertions {
            let passwords = self.passwords.entry(upsertion.name.clone()).or_default();
            passwords.insert(upsertion.mechanism, upsertion.iterations);
            results.push(AlterUserScramCredentialsResult::default().with_user(upsertion.name));
        }
        AlterUserScramCredentialsResponse::default().with_results(results)
    }

    pub fn describe_acls(&self, request: &DescribeAclsRequest) -> DescribeAclsResponse {
        let principal = request.principal_filter.as_ref();
        let acls = self
            .acls
            .iter()
            .filter(|acl| principal.is_none_or(|name| *name == acl.principal));

        let resources = acls.cloned().map(|acl| {
            let entry = AclDescription::default()
                .with_principal(acl.principal)
                .with_host(acl.host)
                .with_operation(acl.operation)
                .with_permission_type(acl.permission_type);
            DescribeAclsResource::default()
                .with_resource_type(acl.resource_type)
                .with_resource_name(acl.resource_name)
                .with_pattern_type(acl.resource_pattern_type)
                .with_acls(vec![entry])
        });
        DescribeAclsResponse::default().with_resources(resources.collect())
    }

    pub fn create_acls(&mut self, request: CreateAclsRequest) -> CreateAclsResponse {
        let results = vec![AclCreationResult::default(); request.creations.len()];
        self.acls.extend(request.creations);
        CreateAclsResponse::default().with_results(results)
    }

    /// Does what an ACL Job does with one of its documents.
    pub fn apply_acls(&mut self, document: &Value) {
        let managed = items(document, "/managedPrincipals");
        self.acls
            .retain(|acl| !managed.iter().any(|name| name == acl.principal.as_str()));

        self.acls.extend(items(document, "/bindings").iter().map(|acl| {
            AclCreation::default()
                .with_principal(text(acl, "/principal").to_owned().into())
                .with_host(text(acl, "/host").to_owned().into())
                .with_resource_name(text(acl, "/resourceName").to_owned().into())
                .with_resource_type(code(text(acl, "/resourceType")))
                .with_resource_pattern_type(code(text(acl, "/patternType")))
                .with_operation(code(text(acl, "/operation")))
                .with_permission_type(code(text(acl, "/permission")))
        }));
    }
}
