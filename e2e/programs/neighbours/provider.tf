# The source is the provider's path in the package of conda-forge. KUBE_CONFIG_PATH names the cluster.
terraform {
  required_providers {
    kubernetes = {
      source = "registry.terraform.io/hashicorp/kubernetes"
    }
  }
}
