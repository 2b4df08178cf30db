"""A real Kubernetes: its API server alone, or a cluster of three nodes on a Lan. Nothing comes from
a registry. All parts log in with one administrator's token."""

import contextlib
import io
import json
import pathlib
import platform
import secrets
import shutil
import signal
import tarfile
from hashlib import sha256

from support.lan import Lan, Place, debian_tools
from support.ports import free_port
from support.wait import wait_until

START_TIMEOUT_S = 300
SERVICES = "10.96.0.0/16"
API_SERVICE = "10.96.0.1"
PAUSE = "pause:local"
CONTAINERD = f"""
version = 2
[plugins."io.containerd.grpc.v1.cri"]
sandbox_image = "{PAUSE}"
restrict_oom_score_adj = true
disable_apparmor = true
cni.bin_dir = "/usr/lib/cni"
"""
KUBELET = {
    "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration",
    "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
    "authorization": {"mode": "AlwaysAllow"}, "cgroupDriver": "cgroupfs", "failSwapOn": False,
    "clusterDomain": "cluster.local", "resolvConf": "", "oomScoreAdj": 0,
    "protectKernelDefaults": True, "imageGCHighThresholdPercent": 100,
    "evictionHard": {"memory.available": "1Mi"},
    # A container that is killed again and again would otherwise wait up to five minutes.
    "featureGates": {"KubeletCrashLoopBackOffMax": True},
    "crashLoopBackOff": {"maxContainerRestartPeriod": "10s"}}


class Loopback(Place):
    """The namespaces of the test itself."""

    address = "127.0.0.1"

    def words(self):
        return []


class ApiServer:
    """etcd and kube-apiserver with RBAC, as services of `place`."""

    def __init__(self, place):
        self.place, directory = place, place.directory
        self.ca, self.key = directory / "api.crt", directory / "api.key"
        self.kubeconfig = directory / "kubeconfig"
        port, token = free_port(), secrets.token_hex(16)
        etcd, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        self.url = f"https://{place.address}:{port}"
        place.run("openssl", "req", "-x509", "-newkey", "rsa", "-nodes", "-subj", "/CN=kubernetes",
                  "-addext", f"subjectAltName=IP:{place.address},IP:{API_SERVICE}", "-keyout",
                  self.key, "-out", self.ca)
        (directory / "tokens").write_text(f"{token},admin,admin,system:masters\n")
        self.kubeconfig.write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test", "cluster": {"server": self.url,
                                                      "certificate-authority": str(self.ca)}}],
            "users": [{"name": "admin", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "admin"}}]}))
        self.kubeconfig.chmod(0o600)
        place.environment.update(KUBECONFIG=str(self.kubeconfig), HOME=str(directory))
        place.start("etcd", "etcd", f"--data-dir={directory}/etcd", f"--listen-client-urls={etcd}",
                    f"--advertise-client-urls={etcd}", f"--listen-peer-urls={peer}")
        is_local = place.address == Loopback.address  # No Service may lead to such an address.
        place.start(
            "kube-apiserver", "kube-apiserver", f"--etcd-servers={etcd}", f"--secure-port={port}",
            f"--bind-address={place.address}", f"--advertise-address={place.address}",
            f"--tls-cert-file={self.ca}", f"--tls-private-key-file={self.key}",
            f"--token-auth-file={directory}/tokens", "--authorization-mode=RBAC",
            f"--service-account-key-file={self.key}", "--service-account-issuer=https://kubernetes",
            f"--service-account-signing-key-file={self.key}",
            f"--service-cluster-ip-range={SERVICES}", "--kubelet-preferred-address-types=InternalIP",
            f"--endpoint-reconciler-type={'none' if is_local else 'lease'}")
        self.await_success("get", "--raw=/readyz")
        self.await_success("get", "namespace", "default")

    def kubectl(self, *words, **options):
        return self.place.run("kubectl", *words, **options)

    def get(self, *words):
        return json.loads(self.kubectl("get", "--output=json", *words))

    def apply(self, *objects):
        self.kubectl("apply", "--filename=-",
                     input=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))

    def await_success(self, *words):
        def succeeds():
            for place in (self.place, *getattr(self.place, "hosts", ())):
                place.check_services()
            return self.place.call("kubectl", *words).returncode == 0

        wait_until(succeeds, f"kubectl {' '.join(words)}", self.place.text, START_TIMEOUT_S)

    def credentials(self, namespace, service_account):
        """Returns a directory like the one in which a pod finds its service account."""
        directory = self.place.directory / f"credentials-{namespace}-{service_account}"
        directory.mkdir(exist_ok=True)
        (directory / "token").write_text(
            self.kubectl("create", "token", f"--namespace={namespace}", service_account).strip())
        (directory / "namespace").write_text(namespace)
        shutil.copy(self.ca, directory / "ca.crt")
        return directory

    def pause(self):
        self.place.services["kube-apiserver"].send_signal(signal.SIGSTOP)

    def resume(self):
        self.place.services["kube-apiserver"].send_signal(signal.SIGCONT)


@contextlib.contextmanager
def api_server(directory):
    """Yields an ApiServer on loopback."""
    place = Loopback("loopback", pathlib.Path(directory) / "kubernetes")
    try:
        yield ApiServer(place)
    finally:
        place.end_services()


def _tar(files):
    content = io.BytesIO()
    with tarfile.open(fileobj=content, mode="w") as archive:
        for name, data in files.items():
            member = tarfile.TarInfo(name)
            member.size, member.mode = len(data), 0o755
            archive.addfile(member, io.BytesIO(data))
    return content.getvalue()


def _pause_image():
    """Returns the image that holds the namespaces of a pod, in the format of `docker save`."""
    layer = _tar({"pause": (debian_tools() / "usr/bin/catatonit").read_bytes()})
    config = {"os": "linux", "architecture": {"x86_64": "amd64"}.get(platform.machine(), "arm64"),
              "config": {"Entrypoint": ["/pause", "-P"], "User": "65535:65535"},
              "rootfs": {"type": "layers", "diff_ids": [f"sha256:{sha256(layer).hexdigest()}"]}}
    manifest = [{"Config": "config.json", "RepoTags": [PAUSE], "Layers": ["layer.tar"]}]
    return _tar({"layer.tar": layer, "config.json": json.dumps(config).encode(),
                 "manifest.json": json.dumps(manifest).encode()})


class Cluster:
    """The control plane runs on the Lan itself. `nodes` have one local volume each. Clients belong
    on `client`, a third node, where ClusterIPs work. The namespace `default` enforces the Pod
    Security level `restricted`."""

    def __init__(self, *images):
        self.lan = Lan("10.36.0")
        try:
            self._start(images)
        except BaseException:
            self.close()
            raise

    def _start(self, images):
        lan = self.lan
        self.api = api = ApiServer(lan)
        common = (f"--kubeconfig={api.kubeconfig}", "--leader-elect=false", "--secure-port=0")
        lan.start("kube-scheduler", "kube-scheduler", *common)
        lan.start("kube-controller-manager", "kube-controller-manager", *common,
                  f"--root-ca-file={api.ca}", f"--service-account-private-key-file={api.key}",
                  f"--flex-volume-plugin-dir={lan.directory}/plugins")
        (lan.directory / "Corefile").write_text(
            f".:53 {{\nbind {lan.address}\nkubernetes cluster.local {{\n"
            f"kubeconfig {api.kubeconfig} test\n}}\n}}\n")
        lan.start("coredns", "coredns", "-conf", lan.directory / "Corefile")
        (lan.directory / "pause.tar").write_bytes(_pause_image())
        *self.nodes, self.client = hosts = [lan.add_host(f"node-{n}") for n in (1, 2, 3)]
        for host in hosts:
            self._configure(host)
            self._start_node(host, lan.directory / "pause.tar", *images)
        api.kubectl("label", "namespace", "default",
                    "pod-security.kubernetes.io/enforce=restricted")
        api.apply({"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {
            "name": "local", "annotations": {"storageclass.kubernetes.io/is-default-class": "true"}},
            "provisioner": "kubernetes.io/no-provisioner",
            "volumeBindingMode": "WaitForFirstConsumer"})
        self.provide_volumes()
        self.await_nodes()

    def _configure(self, host):
        host.write("/root/containerd.toml", CONTAINERD)
        host.write("/root/kubelet.json", json.dumps({**KUBELET, "clusterDNS": [self.lan.address]}))
        host.run("sh", "-c", "rm -f /etc/cni/net.d/*; cat > /etc/cni/net.d/pods.conf",
                 input=json.dumps({"cniVersion": "0.4.0", "name": "pods", "type": "bridge",
                                   "isDefaultGateway": True, "hairpinMode": True, "ipam": {
                                       "type": "host-local", "subnet": f"10.37.{host.number}.0/24"}}))
        self.lan.ip(f"route add 10.37.{host.number}.0/24 via {host.address}")

    def _start_node(self, host, *images):
        host.run("sysctl", "net.ipv4.ip_forward=1", "net.bridge.bridge-nf-call-iptables=1")
        host.ip(*(f"route add 10.37.{other.number}.0/24 via {other.address}"
                  for other in self.lan.hosts if other is not host))
        host.start("containerd", "containerd", "--config=/root/containerd.toml")
        wait_until(lambda: host.call("ctr", "version").returncode == 0, "containerd", host.text)
        for image in images:
            host.run("ctr", "--namespace=k8s.io", "images", "import", image)
        kubeconfig = f"--kubeconfig={self.api.kubeconfig}"
        host.start("kubelet", "kubelet", kubeconfig, "--config=/root/kubelet.json",
                   f"--node-ip={host.address}", "--volume-plugin-dir=/var/lib/plugins")
        host.start("kube-proxy", "kube-proxy", kubeconfig, "--cluster-cidr=10.37.0.0/16",
                   "--conntrack-max-per-core=0", "--conntrack-tcp-timeout-established=0",
                   "--conntrack-tcp-timeout-close-wait=0", "--oom-score-adj=0")

    def provide_volumes(self):
        """Creates an empty volume on each of `nodes` that has none."""
        for host in self.nodes:
            self.volume_of(host).mkdir(exist_ok=True)
        self.api.apply(*({
            "apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": host.name},
            "spec": {"capacity": {"storage": "100Gi"}, "accessModes": ["ReadWriteOnce"],
                     "storageClassName": "local", "local": {"path": "/opt/volume"},
                     "nodeAffinity": {"required": {"nodeSelectorTerms": [{"matchExpressions": [{
                         "key": "kubernetes.io/hostname", "operator": "In",
                         "values": [host.name]}]}]}}}} for host in self.nodes))

    @staticmethod
    def volume_of(host):
        return host.directory / "opt/volume"

    def await_nodes(self):
        self.api.await_success("wait", "--for=condition=Ready", "--timeout=10s",
                               *(f"node/{host.name}" for host in self.lan.hosts))
        self.api.await_success("get", "serviceaccount", "default")

    def power_on(self, host):
        host.power_on()
        self._start_node(host)

    def close(self):
        self.lan.close()
