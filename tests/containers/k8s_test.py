"""The manual's kubectl lines on a real cluster of one node (kubernetes.sh), as docs/pools/kubernetes.md has them."""
import json
import os
import re
import subprocess
import time
import unittest

from tests.containers.cluster import FOLDER, NODE, apply, kubectl, main, offer, offer_empty, page, pods, wait_for_four_pods
from tests.containers.docker import CHECKOUT, Docker
from tests.containers.table import LIMIT, expected_values, say, values_of
from tests.support.programs import BIN, MODELS, SMOL
from tests.support.waiting import eventually

LONG_LIMIT = 5 * LIMIT  # A job of LIMIT items can end while its pods are being stopped.
ROLES = {"server": 1, "sql": 1, "website": 1, "email": 1, "coordinator": 1, "storage": 2, "worker": 2, "gpu-worker": 1}


def documented(beginning):
    """The line of docs/pools/kubernetes.md that begins so, run by a shell as it is printed there."""
    with open(os.path.join(CHECKOUT, "docs/pools/kubernetes.md")) as file:
        line, = [line.strip() for line in file if line.strip().startswith(beginning)]
    subprocess.run(["bash", "-ec", line], cwd=CHECKOUT, check=True, timeout=300, stdout=subprocess.DEVNULL,
                   env={**os.environ, "HOME": FOLDER})


def ready(role):
    states = pods('{.items[*].status.conditions[?(@.type=="Ready")].status}', role)
    return states == ["True"] * ROLES[role]


def wait_ready(*roles):
    for role in roles:
        eventually(lambda role=role: ready(role), f"{role} is not ready", seconds=180)


def muster(*words):
    """On the server's pod, where its user is an operator."""
    return kubectl("exec", "deploy/server", "--", "muster", *words)


def member(name):
    """The API token of a new user. Visitors do not see the runs of a checkpoint."""
    create = f'muster user create {name} --email {name}@example.org --password_stdin --database "$DATABASE"'
    kubectl("exec", "-i", "deploy/server", "--", "sh", "-c", create, input="a long Password 7")
    return muster("token", "create", "--role", "researcher", "--owner", name).strip()


def secret():
    return kubectl("get", "secret", "muster", "-o", "jsonpath={.data}")


def has_pages():
    try:
        return page("/api/v1/leaderboard")["items"] == []
    except OSError:
        return False


class Kubernetes(unittest.TestCase):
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
        self.all_but_the_database()
        began = time.monotonic()
        kubectl("apply", "-f", "k8s/")
        wait_for_four_pods()
        say(f"four pods run after {time.monotonic() - began:.1f} s")
        wait_ready("sql", "server", "email")
        say(f"server and sql are ready after {time.monotonic() - began:.1f} s")
        self.assertIn("Save a copy", kubectl("describe", "secret", "muster"))
        services = kubectl("get", "svc", "-o", "jsonpath={.items[*].metadata.name}").split()
        self.assertEqual(sorted(services), ["email", "kubernetes", "server", "sql", "website"], "the manual has five")
        eventually(has_pages, "the website has no pages before it can ask the server")
        self.assertEqual(kubectl("get", "service", "website", "-o", "jsonpath={.spec.externalTrafficPolicy}"), "Local",
                         "a node's visitors are one address")

    def all_but_the_database(self):
        whole, external = (set(kubectl("apply", "--dry-run=server", "-o", "name", "-f", folder).split()) for folder in ("k8s/", "k8s/external-db/"))
        self.assertEqual(whole ^ external, {"service/sql", "statefulset.apps/sql", *kubectl(
            "apply", "--dry-run=server", "-o", "name", "-f", "k8s/secret.yaml").split()})

    def only_the_job_creates_secrets(self):
        def rights(account):
            user = f"--as=system:serviceaccount:default:{account}"
            return [verb for verb in ("create", "get", "list", "watch", "update", "patch", "delete")
                    if kubectl("auth", "can-i", verb, "secrets", user, check=False).strip() == "yes"]
        self.assertEqual((rights("muster-secret"), rights("default")), (["create"], []))
        self.assertEqual(pods("{.items[*].spec.automountServiceAccountToken}"), ["false"] * 4)

    def apply_again(self):
        before = secret(), pods("{.items[*].metadata.uid}")
        kubectl("apply", "-f", "k8s/")
        wait_for_four_pods()
        self.assertEqual((secret(), pods("{.items[*].metadata.uid}")), before)

    def lose_the_secret(self):
        token = json.loads(muster("token", "create", "--json"))["token"]
        documented("(umask 077; kubectl get secret muster ")
        old = secret()
        kubectl("delete", "-f", "k8s/")
        eventually(lambda: not pods(), "pods are left")
        self.assertEqual(secret(), old)
        kubectl("delete", "secret", "muster")
        kubectl("apply", "-f", "k8s/")
        eventually(lambda: "Keep the old copy" in kubectl("logs", "deploy/server", check=False), "the new key is not refused", seconds=180)
        self.assertNotEqual(secret(), old)
        documented("kubectl replace --force ")
        documented("kubectl delete pod -l ")
        wait_ready("sql", "server", "email")
        self.assertIn(token, [row["token"] for row in json.loads(muster("token", "ls", "--json"))["tokens"]])

    def use_an_own_secret(self):
        documented("kubectl create secret generic muster ")
        own = secret()
        kubectl("apply", "-f", "k8s/secret.yaml")
        eventually(lambda: kubectl("get", "jobs", "-o", "jsonpath={.items[*].spec.suspend}") == "true", "the Job does not end")
        self.assertEqual(secret(), own)

    def lend_a_gpu(self):
        """The node is only said to have one: the pod waits for that, is admitted, and joins."""
        documented("kubectl apply -f k8s/gpu/")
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
        self.give_models("deployment", "worker")
        kubectl("set", "resources", "deployment", "worker", "--requests=cpu=100m")  # This node may have two cores, and all of the pool.
        wait_ready("coordinator", "storage", "worker", "website")

    def run_job(self, *flags, limit=LIMIT):
        """A researcher outside of the cluster, at the node's port."""
        token = muster("token", "create", "--role", "researcher").strip()
        return subprocess.run([os.path.join(BIN, "muster"), "run", "--ip", NODE, "--port", "30000", "--llm_name", SMOL,
                               "-f", "0", "--limit", str(limit), *flags],
                              env={**os.environ, "MUSTER_TOKEN": token, "XDG_CONFIG_HOME": FOLDER},
                              capture_output=True, text=True, timeout=600)

    def scale_to_zero(self):
        """The storage nodes lose their records too, so only the database has the job's answers."""
        accepted = self.run_job("--force", "--detach", "--json", limit=LONG_LIMIT).stdout.splitlines()[0]
        job, token = json.loads(accepted)["job"], member("Sam")

        def stored():
            url = f"/api/v1/jobs/{job}/runs/1/marks?task="
            marks = [page(url + task, token)["marks"] for task in ("tinyMMLU", "tinyHellaswag")]
            return len("".join(marks).replace("0", ""))
        eventually(stored, "no item has settled", seconds=300)
        before = stored()
        kubectl("scale", "deploy/worker", "statefulset/storage", "--replicas=0")
        eventually(lambda: not pods(role="worker") + pods(role="storage"), "pods are left", seconds=180)
        self.assertEqual(page(f"/api/v1/jobs/{job}/runs/1", token)["state"], "waiting")
        for claim in ("state-storage-0", "state-storage-1"):
            subprocess.run(["find", os.path.join(FOLDER, claim), "-mindepth", "1", "-delete"], check=True)
        kubectl("delete", "pod", *pods(role="server"))
        wait_ready("server")
        began = time.monotonic()
        kubectl("scale", "deploy/worker", "statefulset/storage", "--replicas=2")
        done = self.run_job(limit=LONG_LIMIT)
        self.assertEqual(values_of(done.stdout), json.loads(os.environ["MUSTER_TEST_EXPECTED_LONG"]), done.stderr)
        kept = int(re.findall(r"reusing the answers to (\d+) of", kubectl("logs", "statefulset/coordinator"))[-1])
        self.assertGreaterEqual(kept, before)
        say(f"new pods finish the job after {time.monotonic() - began:.1f} s, with {kept} items from before")
        wait_ready("storage", "worker")

    def test_the_manuals_lines(self):
        kubectl("label", "namespace", "default", "pod-security.kubernetes.io/enforce=restricted")
        for name, owner in (("data-sql-0", 10002), ("state-coordinator-0", 10001), ("state-storage-0", 10001), ("state-storage-1", 10001)):
            offer_empty(name, owner)
        self.start_pool()
        self.only_the_job_creates_secrets()
        self.apply_again()
        self.lose_the_secret()
        self.start_machines()
        began = time.monotonic()
        done = self.run_job()
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(values_of(done.stdout), json.loads(os.environ["MUSTER_TEST_EXPECTED"]), done.stdout)
        say(f"the table after {time.monotonic() - began:.1f} s:\n" + done.stdout)
        token = member("Eve")
        eventually(lambda: len(page("/api/v1/leaderboard?show=all", token)["items"]) == 1, "the leaderboard does not have the run")
        self.assertEqual(len(page("/api/v1/machines")["items"]), 5)
        self.make_account()
        self.offer_downloads()
        self.server_elsewhere()
        self.scale_to_zero()
        self.restore()
        self.lend_a_gpu()
        documented("kubectl delete -f k8s/workers/ -f k8s/")
        eventually(lambda: not pods(), "pods are left")
        self.assertEqual(len(kubectl("get", "pvc", "-o", "name").split()), 5, "the models' and four more")
        documented("kubectl delete pvc ")
        documented("kubectl delete secret ")
        self.assertEqual(kubectl("get", "pvc,secret", "-o", "name").split(), ["persistentvolumeclaim/models"])
        self.use_an_own_secret()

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


if __name__ == "__main__":
    main(Docker.build_images, lambda: {"MUSTER_TEST_EXPECTED": json.dumps(expected_values()),
                                       "MUSTER_TEST_EXPECTED_LONG": json.dumps(expected_values(LONG_LIMIT))})
