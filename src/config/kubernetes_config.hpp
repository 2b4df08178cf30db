// The kubernetes.* settings, with which a node in a pod calls the Kubernetes API for
// witness.kubernetes_lease and vip.kubernetes_service. Plain values, owned by a Config.
// options/option_table.cpp describes each one.
#pragma once

#include <string>

namespace tandemq {

struct KubernetesConfig {
  std::string api;  // A URL. Empty: the address that Kubernetes puts into the pod's environment.
  // The directory with the files token, ca.crt and namespace.
  std::string credentials_dir = "/var/run/secrets/kubernetes.io/serviceaccount";
  std::string pod;  // The name of this node's pod. Empty: the host name.
};

}  // namespace tandemq
