"""Run with: keelson run --crds ../crds -- pytest

Any client that reads KUBECONFIG or ETCDCTL_ENDPOINTS works. These tests use kubectl and the
store's JSON gateway, so they need no package but pytest.
"""

import base64
import json
import os
import subprocess
import urllib.request

import pytest


@pytest.fixture(autouse=True)
def only_in_keelson_run():
    if "keelson-test-" not in os.environ.get("KUBECONFIG", ""):
        pytest.exit("these tests write to the cluster: start them with keelson run")


def kubectl(*args, stdin=None):
    done = subprocess.run(["kubectl", *args], input=stdin, capture_output=True, text=True)
    if done.returncode != 0:
        raise RuntimeError(done.stderr)
    return done.stdout


def store(method, **fields):
    endpoint = os.environ["ETCDCTL_ENDPOINTS"].split(",")[0]
    body = {name: base64.b64encode(text.encode()).decode() for name, text in fields.items()}
    direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    with direct.open(f"{endpoint}/v3/kv/{method}", json.dumps(body).encode()) as reply:
        return json.load(reply)


def test_a_deployment_rolls_out():
    kubectl("create", "deployment", "web", "--image=nginx", "--replicas=2")
    assert "successfully rolled out" in kubectl("rollout", "status", "deployment/web", "--timeout=30s")


def test_the_schema_of_the_crd_applies():
    greeting = {"apiVersion": "example.com/v1", "kind": "Greeting", "metadata": {"name": "a"}}
    with pytest.raises(RuntimeError, match="spec.who"):
        kubectl("create", "-f", "-", stdin=json.dumps({**greeting, "spec": {"who": ""}}))


def test_the_store_keeps_a_key():
    store("put", key="greeting", value="hello")
    [found] = store("range", key="greeting")["kvs"]
    assert base64.b64decode(found["value"]) == b"hello"
