"""The unit tests of the Lease and the Service, against kube-apiserver in place of the stand-in."""

import os
import re
import subprocess

from support.kubernetes import api_server
from support.paths import ROOT

CASES = ROOT / "tests/unit/failover/kubernetes_contract_test.cpp"
NAMESPACE = "iot"
RBAC = "rbac.authorization.k8s.io"
# The accounts of tests/unit/outbound/fake_kubernetes.hpp, with their verbs on the Lease and on the
# Service. "node" has the rights that the chart grants.
ACCOUNTS = {"admin": (["*"], ["*"]),
            "node": (["get", "update", "create"], ["get", "patch"]),
            "updater": (["get", "update"], ["get"]),
            "reader": (["get"], ["get"])}


def objects_of(account, lease_verbs, service_verbs):
    metadata = {"name": account, "namespace": NAMESPACE}
    rules = [{"apiGroups": [group], "resources": [resource], "resourceNames": ["mq"],
              "verbs": verbs}
             for group, resource, verbs in (("coordination.k8s.io", "leases", lease_verbs),
                                            ("", "services", service_verbs))]
    return [{"apiVersion": "v1", "kind": "ServiceAccount", "metadata": metadata},
            {"apiVersion": f"{RBAC}/v1", "kind": "Role", "metadata": metadata, "rules": rules},
            {"apiVersion": f"{RBAC}/v1", "kind": "RoleBinding", "metadata": metadata,
             "roleRef": {"apiGroup": RBAC, "kind": "Role", "name": account},
             "subjects": [{"kind": "ServiceAccount", **metadata}]}]


def test_the_real_api_server_passes_the_contract(tmp_path):
    accounts = tmp_path / "accounts"
    accounts.mkdir()
    with api_server(tmp_path) as api:
        api.kubectl("create", "namespace", NAMESPACE)
        api.apply(*(manifest for name, verbs in ACCOUNTS.items()
                    for manifest in objects_of(name, *verbs)))
        for name in ACCOUNTS:
            api.await_success("auth", "can-i", "get", "services/mq", f"--namespace={NAMESPACE}",
                              f"--as=system:serviceaccount:{NAMESPACE}:{name}")
            (accounts / name).symlink_to(api.credentials(NAMESPACE, name))
        done = subprocess.run(
            [ROOT / "build/release/unit_tests", f"--source-file=*{CASES.name}"], cwd=ROOT,
            env={**os.environ, "TEST_KUBERNETES_API": api.url,
                 "TEST_KUBERNETES_ACCOUNTS": str(accounts)},
            capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr
        passed = re.search(r"test cases: *\d+ \| *(\d+) passed", done.stdout)
        assert int(passed[1]) == CASES.read_text().count("TEST_CASE("), done.stdout
        # The last case leaves its Service, which shows that this server was the one in use.
        service = api.get("service", "mq", f"--namespace={NAMESPACE}")
        assert service["spec"]["selector"] == {"statefulset.kubernetes.io/pod-name": "mq-0"}
