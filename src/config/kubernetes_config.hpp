// The kubernetes.* settings, with which a node in a pod calls the Kubernetes API for
// witness.kubernetes_lease and vip.kubernetes_service, and the checks of all these settings. Plain
// values, owned by a Config; any thread. options/option_table.cpp describes each one.
#pragma once

#include "config/finding.hpp"

#include <string>
#include <vector>

namespace tandemq {

struct Config;

struct KubernetesConfig {
  std::string api;  // A URL. Empty: the address that Kubernetes puts into the pod's environment.
  // The directory with the files token, ca.crt and namespace.
  std::string credentials_dir = "/var/run/secrets/kubernetes.io/serviceaccount";
  std::string pod;  // The name of this node's pod. Empty: the host name.
};

// Adds the errors and warnings for the settings that concern Kubernetes to `findings`. Reads no
// file.
void check_kubernetes(const Config& config, std::vector<Finding>& findings);

}  // namespace tandemq
