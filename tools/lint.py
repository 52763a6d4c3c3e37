#!/usr/bin/env python3
"""Checks what the tree promises: the arrows between folders, that roles and evaluation are pure, and that a class
has one place, and that containers are of this version.

Prints one line a finding and exits 1 when there is one."""
import doctest
import filecmp
import os
import re
import sys

# What a folder of src/ may include, besides itself and base/.
ARROWS = {
    "base": set(),
    "eval": set(),
    "compat": set(),
    "wire": {"eval"},
    "mail": set(),
    "dial": set(),
    "identity": {"dial", "wire"},
    "roles": {"eval", "mail", "wire"},
    "host": {"roles", "eval", "wire"},
    "io": {"dial", "identity", "host", "roles", "eval", "wire"},
    "client": {"dial", "identity", "host", "eval", "wire"},
    "results": {"eval", "wire"},
    "served": {"io", "host", "eval", "wire"},
    "cli": {"client", "served", "dial", "identity", "results", "eval", "wire"},
    "web": {"io", "mail", "results", "eval", "wire"},
    "sim": {"host", "roles", "eval", "wire"},
    "engine": set(),
    "apps": {"cli", "web", "client", "dial", "io", "sim", "engine", "host", "roles", "identity", "eval", "wire"},
}
ROLES = {"server", "coordinator", "worker", "storage", "mailer"}
IO_FOR_PROGRAMS = {"database", "mesh", "status", "weights"}
SPEAK_GRPC = ("src/identity/channels/", "src/io/mesh/", "src/client/")

# No clock, thread, socket or file, no chance of its own, no order that leaks from memory.
IMPURE = re.compile(
    r"#include <(thread|mutex|atomic|condition_variable|future|fstream|filesystem|random|unordered_\w+|"
    r"unistd\.h|sys/\w+\.h|fcntl\.h|grpc.*|sqlite3\.h)>|base/(file|frame)\.h|_clock::now|getenv|std::rand\b|shared_from_this")
BAD_NAMES = re.compile(r"(^|[/_])(util|utils|helper|helpers|manager|common|misc)([/_.]|$)")


def sources():
    for folder, _, files in os.walk("src"):
        for name in sorted(files):
            if name.endswith((".h", ".cc")):
                yield os.path.join(folder, name)


def includes(text):
    for number, line in enumerate(text.splitlines(), 1):
        if match := re.match(r'#include (?:"|<(?=grpc))([^">]+)', line):
            yield number, match[1]


def wrong_arrow(path, target):
    """Why `path` may not include `target`; empty when it may."""
    here, there = path.split("/")[1], target.split("/")[0]
    if (there.startswith("grpc") or target.endswith(".grpc.pb.h")) and not path.startswith(SPEAK_GRPC):
        return "only io/mesh/, client/ and identity/channels/ speak gRPC"
    if there == "muster" and here in ("base", "eval", "mail", "dial", "engine"):
        return f"{here}/ must not know the wire"
    if there == "muster" or there.startswith("grpc"):
        return ""
    if there not in ARROWS:
        return f"'{there}' is no folder of src/"
    if there == "compat" and "wire" in {here} | ARROWS[here]:
        return ""
    if there not in {here, "base"} | ARROWS[here]:
        return f"{here}/ must not include {there}/"
    parts, other = path.split("/"), target.split("/")
    if here == there == "roles" and parts[2] in ROLES and other[1] in ROLES and parts[2] != other[1]:
        return f"role {parts[2]} must not include role {other[1]}; they exchange messages"
    if path.startswith("src/io/mesh/") and target.startswith("io/weights/"):
        return ""  # io/weights/ keeps the files without gRPC, and io/mesh/ transfers them.
    if here == there == "io" and other[1] in IO_FOR_PROGRAMS and parts[2] != other[1]:
        return f"io/{other[1]}/ is for programs, not for others in io/"
    return ""


def check(path):
    with open(path) as file:
        text = file.read()
    for number, target in includes(text):
        if why := wrong_arrow(path, target):
            yield f"{path}:{number}: {why}"
    if re.match(r"src/(roles|eval|wire|compat)/", path) and not path.endswith("_test.cc"):
        for number, line in enumerate(text.splitlines(), 1):
            if match := IMPURE.search(line):
                yield f"{path}:{number}: {match[0]} has no place in {path.split('/')[1]}/: it belongs to a port"
    if BAD_NAMES.search(path):
        yield f"{path}: a name that says nothing"
    if path.endswith(".h") and "#pragma once" not in text:
        yield f"{path}: no #pragma once"


# The head of a method that is defined outside its class: it begins a line.
METHOD = re.compile(r"^(?=[A-Za-z[])(?:[^;=(){}]|\([^()]*\)>)*?\b(\w+)::(?:~?\w+|operator(?:\(\)|[^\w(]+| \w+))\((?![^()]*\)>)", re.MULTILINE)


def classes_of(text):
    """Whose methods are defined in it.

    >>> heads = ["bool Job::f() {", "Job::Job(int a) {", "Job::~Job() = default;", "[[nodiscard]] int Job::f() {",
    ...          "bool Job::operator==(const Job& o) {", "void Job::operator()() {", "Job::operator bool() {",
    ...          "std::function<Job::Id(int)> Job::f() {", "Result<Long>\\nJob::f() {"]
    >>> [head for head in heads if classes_of(head) != ["Job"]]
    []
    >>> classes_of("int a = Job::f();\\nvoid g() { Job::f(); }\\n  Job::f();\\nstatic_assert(Job::f());")
    []
    """
    return METHOD.findall(text)


def scattered_classes():
    """A class is a part with one place: its methods live in two .cc files at most."""
    homes = {}
    for path in sources():
        if not path.endswith(".cc") or path.endswith("_test.cc"):
            continue
        with open(path) as file:
            for name in classes_of(file.read()):
                homes.setdefault((os.path.dirname(path), name), set()).add(os.path.basename(path))
    for (folder, name), files in sorted(homes.items()):
        if name[0].isupper() and len(files) > 2:
            yield f"{folder}: the methods of {name} are in {len(files)} files: {', '.join(sorted(files))}"


def other_versions():
    """Containers are of the version that the program says it is."""
    with open("CMakeLists.txt") as file:
        version = re.search(r"project\(muster VERSION ([\d.]+)", file.read())[1]
    named = ["docker-compose.yml", "master/Dockerfile", "slave/Dockerfile"]
    named += ["docs/pools/docker.md", "docs/pools/kubernetes.md"]
    named += [os.path.join(folder, name) for folder, _, files in os.walk("k8s") for name in sorted(files)]
    for path in named:
        with open(path) as file:
            for image, tag in re.findall(r"\b(muster(?:-worker-transformers|-worker|-sql)?):(\d[\w.]*)", file.read()):
                if tag != version:
                    yield f"{path}: {image}:{tag}, but this is {version}"


def outdated_manifests():
    """k8s/external-db/ holds copies, because a checkout on Windows turns symbolic links into text files."""
    for name in sorted(os.listdir("k8s")):
        source, copy = f"k8s/{name}", f"k8s/external-db/{name}"
        if name.endswith(".yaml") and name not in ("secret.yaml", "sql.yaml"):
            if os.path.islink(copy) or not os.path.exists(copy) or not filecmp.cmp(source, copy, shallow=False):
                yield f"{copy}: must be a copy of {source}"


def main():
    findings = [finding for path in sources() for finding in check(path)]
    findings += scattered_classes()
    findings += other_versions()
    findings += outdated_manifests()
    if doctest.testmod().failed:
        findings.append("tools/lint.py does not find what its own examples say")
    print("\n".join(findings) if findings else "arrows, purity, versions: nothing found")
    return 1 if findings else 0


if __name__ == "__main__":
    sys.exit(main())
