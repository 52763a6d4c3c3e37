"""The manual's kubectl lines on a real cluster of one node (kubernetes.sh), as docs/pools/kubernetes.md has them."""
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
import urllib.request

from tests.containers.docker import CHECKOUT, OWN_MOUNTS, TREE, Docker
from tests.containers.table import LIMIT, expected_values, say, values_of
from tests.support.programs import BIN, MODELS, SMOL
from tests.support.waiting import eventually

IMAGES = ("muster:0.6.0", "muster-worker:0.6.0", "muster-sql:0.6.0")
SCRIPT = os.path.join(TREE, "tests/containers/kubernetes.sh")
INSIDE = "MUSTER_TEST_NODE"  # A folder, in the process that runs on the node.
FOLDER = os.environ.get(INSIDE, "")
ROLES = {"server": 1, "sql": 1, "website": 1, "email": 1, "coordinator": 1, "storage": 2, "worker": 2, "gpu-worker": 1}


def kubectl(*words, check=True, **more):
    done = subprocess.run(["kubectl", *words], capture_output=True, text=True, cwd=CHECKOUT, timeout=300, **more)
    if check and done.returncode != 0:
        raise AssertionError(f"kubectl {shlex.join(words)}: {done.stdout}\n{done.stderr}")
    return done.stdout


def documented(beginning):
    """The line of docs/pools/kubernetes.md that begins so, run by a shell as it is printed there."""
    with open(os.path.join(CHECKOUT, "docs/pools/kubernetes.md")) as file:
        line, = [line.strip() for line in file if line.strip().startswith(beginning)]
    subprocess.run(["bash", "-ec", line], cwd=CHECKOUT, check=True, timeout=300, stdout=subprocess.DEVNULL)


def pods(what="{.items[*].metadata.name}", role=None):
    chosen = ["-l", f"app.kubernetes.io/name={role}"] if role else []
    return kubectl("get", "pods", *chosen, "-o", f"jsonpath={what}").split()


def ready(role):
    states = pods('{.items[*].status.conditions[?(@.type=="Ready")].status}', role)
    return states == ["True"] * ROLES[role]


def wait_ready(*roles):
    for role in roles:
        eventually(lambda role=role: ready(role), f"{role} is not ready", seconds=180)


def muster(*words):
    """On the server's pod, where its user is an operator."""
    return kubectl("exec", "deploy/server", "--", "muster", *words)


def page(path):
    """What the website's API says, at the node's port."""
    with urllib.request.urlopen("http://127.0.0.1:30001" + path, timeout=30) as reply:
        return json.load(reply)


def has_pages():
    try:
        return page("/api/v1/leaderboard")["items"] == []
    except OSError:
        return False


def apply(**thing):
    kubectl("apply", "-f", "-", input=json.dumps({"apiVersion": "v1", **thing}))


def offer(claim, folder):
    """A volume for this claim, as a cluster of several nodes would have provided it."""
    apply(kind="PersistentVolume", metadata={"name": claim}, spec={
        "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "hostPath": {"path": folder},
        "claimRef": {"namespace": "default", "name": claim}})


def offer_empty(claim, owner):
    folder = os.path.join(FOLDER, claim)
    os.makedirs(folder)
    os.chown(folder, owner, owner)
    os.chmod(folder, 0o700)
    offer(claim, folder)


class Kubernetes(unittest.TestCase):
    def resolve(self, kind, name, *services):
        """This node has no DNS: what a name of a Service means is written into the pods' hosts files."""
        hosts = [{"ip": kubectl("get", "service", service, "-o", "jsonpath={.spec.clusterIP}"), "hostnames": [service]}
                 for service in services]
        kubectl("patch", kind, name, "--type=merge", "-p", json.dumps({"spec": {"template": {"spec": {"hostAliases": hosts}}}}))

    def give_models(self, kind, name):
        """At the path that they have here, so that a researcher here names them."""
        offer("models", MODELS)
        apply(kind="PersistentVolumeClaim", metadata={"name": "models"}, spec={
            "accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Gi"}}})
        kubectl("patch", kind, name, "--type=json", "-p", json.dumps([
            {"op": "add", "path": "/spec/template/spec/volumes/-",
             "value": {"name": "models", "persistentVolumeClaim": {"claimName": "models"}}},
            {"op": "add", "path": "/spec/template/spec/containers/0/volumeMounts/-",
             "value": {"name": "models", "mountPath": MODELS, "readOnly": True}}]))

    def start_pool(self):
        documented("kubectl create secret generic muster ")
        self.all_but_the_database()
        began = time.monotonic()
        kubectl("apply", "-f", "k8s/")
        self.resolve("deployment", "server", "sql")
        self.resolve("deployment", "website", "sql", "server")
        self.resolve("deployment", "email", "sql")
        wait_ready("sql", "server", "email")
        say(f"server and sql are ready after {time.monotonic() - began:.1f} s")
        # What resolve() changed may stand beside what it replaces.
        self.assertEqual({re.sub("-.*", "", name) for name in pods()}, {"email", "server", "sql", "website"})
        services = kubectl("get", "svc", "-o", "jsonpath={.items[*].metadata.name}").split()
        self.assertEqual(sorted(services), ["email", "kubernetes", "server", "sql", "website"], "the manual has five")
        eventually(has_pages, "the website has no pages before it can ask the server")
        self.assertEqual(kubectl("get", "service", "website", "-o", "jsonpath={.spec.externalTrafficPolicy}"), "Local",
                         "a node's visitors are one address")

    def all_but_the_database(self):
        whole, external = (set(kubectl("apply", "--dry-run=server", "-o", "name", "-f", folder).split()) for folder in ("k8s/", "k8s/external-db/"))
        self.assertEqual(whole ^ external, {"service/sql", "statefulset.apps/sql"})

    def lend_a_gpu(self):
        """The node is only said to have one: the pod waits for that, is admitted, and joins."""
        documented("kubectl apply -f k8s/gpu/")
        self.resolve("deployment", "gpu-worker", "server")
        kubectl("set", "resources", "deployment", "gpu-worker", "--requests=cpu=10m")
        eventually(lambda: "Insufficient nvidia.com/gpu" in " ".join(pods("{.items[*].status.conditions[*].message}", "gpu-worker")),
                   "it does not wait for a GPU")
        node = kubectl("get", "nodes", "-o", "name").strip()
        kubectl("patch", node, "--subresource=status", "--type=merge", "-p", json.dumps({"status": {"capacity": {"nvidia.com/gpu": "3"}}}))
        wait_ready("gpu-worker")
        eventually(lambda: len(json.loads(muster("status", "--json"))["machines"]) == 6, "it does not join")
        kubectl("delete", "-f", "k8s/gpu/")

    def start_machines(self):
        documented("kubectl create secret generic muster-tokens ")
        kubectl("apply", "-f", "k8s/workers/")
        for kind, name in (("statefulset", "coordinator"), ("statefulset", "storage"), ("deployment", "worker")):
            self.resolve(kind, name, "server")
        self.give_models("deployment", "worker")
        kubectl("set", "resources", "deployment", "worker", "--requests=cpu=100m")  # This node may have two cores, and all of the pool.
        kubectl("delete", "pod", "-l", "app.kubernetes.io/name in (coordinator, storage)", "--wait=false")  # The patched ones follow.
        wait_ready("coordinator", "storage", "worker", "website")

    def run_job(self):
        """A researcher outside of the cluster, at the node's port."""
        token = muster("token", "create", "--role", "researcher").strip()
        return subprocess.run([os.path.join(BIN, "muster"), "run", "--ip", "127.0.0.1", "--port", "30000", "--llm_name", SMOL,
                               "-f", "0", "--limit", str(LIMIT)], env={**os.environ, "MUSTER_TOKEN": token, "XDG_CONFIG_HOME": FOLDER},
                              capture_output=True, text=True, timeout=600)

    def test_the_manuals_lines(self):
        kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
        for name, owner in (("data-sql-0", 10002), ("state-coordinator-0", 10001), ("state-storage-0", 10001), ("state-storage-1", 10001)):
            offer_empty(name, owner)
        self.start_pool()
        self.start_machines()
        began = time.monotonic()
        done = self.run_job()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(values_of(done.stdout), json.loads(os.environ["MUSTER_TEST_EXPECTED"]), done.stdout)
        say(f"the table after {time.monotonic() - began:.1f} s:\n" + done.stdout)
        eventually(lambda: len(page("/api/v1/leaderboard?show=all")["items"]) == 1, "the leaderboard does not have the run")
        self.assertEqual(len(page("/api/v1/machines")["items"]), 5)
        self.make_account()
        self.offer_downloads()
        self.server_elsewhere()
        self.restore()
        self.lend_a_gpu()
        documented("kubectl delete -f k8s/workers/ -f k8s/")
        eventually(lambda: not pods(), "pods are left")
        self.assertEqual(len(kubectl("get", "pvc", "-o", "name").split()), 5, "the models' and four more")
        documented("kubectl delete pvc ")
        documented("kubectl delete secret ")
        self.assertEqual(kubectl("get", "pvc,secret", "-o", "name").split(), ["persistentvolumeclaim/models"])

    def offer_downloads(self):
        with open(os.path.join(CHECKOUT, "downloads/muster-worker-image.tar.gz"), "w") as file:
            file.write("an image")
        documented("for file in downloads/")
        eventually(lambda: [one["name"] for one in page("/api/v1/downloads")["items"]] == ["muster-worker-image.tar.gz"],
                   "the website does not offer what its pod has")

    def server_elsewhere(self):
        """Another pod is the same pool: its database has all, the Secret what opens it."""
        machines = len(json.loads(muster("machine", "ls", "--json"))["machines"])
        began = time.monotonic()
        kubectl("delete", "pod", *pods(role="server"))
        wait_ready("server")
        eventually(lambda: len(json.loads(muster("status", "--json"))["machines"]) == 5, "the machines are not back")
        say(f"a server in another pod has its machines after {time.monotonic() - began:.1f} s")
        self.assertEqual(len(json.loads(muster("machine", "ls", "--json"))["machines"]), machines)
        self.assertIn("done", muster("jobs"))

    def make_account(self):
        """As documented, but that nobody is there to be asked for the password."""
        made = kubectl("exec", "-i", "deploy/server", "--", "sh", "-c", "muster user create Ada --email ada@example.org --role operator "
                       '--password_stdin --database "$DATABASE"', input="correct Horse 7 staple\n")
        self.assertIn("Ada can now sign in", made)

    def restore(self):
        documented("kubectl exec deploy/server -- sh -c 'muster backup ")
        documented("kubectl scale deploy/server --replicas=0")
        documented("kubectl exec -i deploy/website ")
        documented("kubectl scale deploy/server --replicas=1")
        documented("kubectl rollout restart deploy/website ")
        os.remove(os.path.join(CHECKOUT, "pool.backup"))
        wait_ready("server")
        eventually(lambda: len(json.loads(muster("status", "--json"))["machines"]) == 5, "the machines are not back")
        self.assertIn("done", muster("jobs"))


def on_a_node():
    """Builds the images, and runs this file again on a node that has them."""
    docker = Docker()
    try:
        docker.build_images()
        docker.start(OWN_MOUNTS, "--iptables=false", "--bridge=none")
        with tempfile.TemporaryDirectory() as folder:
            archive = os.path.join(folder, "images.tar")
            docker.ask("save", "-o", archive, *IMAGES)
            docker.stop()
            env = {**os.environ, INSIDE: folder, "MUSTER_TEST_EXPECTED": json.dumps(expected_values())}
            return subprocess.run([SCRIPT, "node", archive, "--", sys.executable, *sys.orig_argv[1:]],
                                  env=env).returncode
    finally:
        docker.close()


if __name__ == "__main__":
    if FOLDER:
        unittest.main()
    else:
        sys.exit(on_a_node())
