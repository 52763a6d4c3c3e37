#!/usr/bin/env python3
"""clang-tidy over source files, but for those that were clean before as they are now: neither they, nor what they include, nor how they are compiled,
nor the checks, nor Debian's headers have changed since. What is known lies in the user's cache ($XDG_CACHE_HOME/muster-tidy), which checkouts share;
--anew asks about each file.

A new machine has no cache, and all files take over 20 CPU minutes. --record therefore writes the hashes of the files that passed to
tools/tidy_passed.txt, which is committed and counts like the cache. Those hashes leave out the versions of Debian's headers.

  tools/tidy.py PROGRAM BUILD [FLAG...] < FILES     BUILD has compile_commands.json, and the generated headers; FLAGs go to clang-tidy

To read what a file includes takes most of the time. So many files of one library are looked at as if they were one; where there is a finding, in
halves, down to the file that has it. Few files are looked at alone, as they are: then it is seen, too, what one forgets to include.

Exits 1 when there is a finding."""
import concurrent.futures
import hashlib
import json
import os
import re
import subprocess
import sys
import tempfile
import time

CACHE = os.path.join(os.environ.get("XDG_CACHE_HOME") or os.path.expanduser("~/.cache"), "muster-tidy")
RECORD = "tools/tidy_passed.txt"
FORGOTTEN_S = 60 * 86400  # What nobody asked about for so long.
INCLUDE = re.compile(rb'^\s*#\s*include\s+"([^"]+)"', re.MULTILINE)
ALONE = 12  # Up to this many files are checked one by one.
TOGETHER = 50  # Files per run. Parsing the headers takes about 9 s per run, and a file adds less than 1 s.
# Whose headers are read: a newer one may be found fault with.
PACKAGES = ["*-dev", "g++*", "libstdc++*"]


def output_of(*command):
    return subprocess.run(command, capture_output=True, check=False).stdout


class Sources:
    """What each file says and includes, read once."""

    def __init__(self):
        self.known = {}

    def read(self, path):
        if path not in self.known:
            try:
                with open(path, "rb") as file:
                    text = file.read()
            except OSError:
                text = None
            self.known[path] = text, [] if text is None else [name.decode() for name in INCLUDE.findall(text)]
        return self.known[path]

    def closure(self, path):
        """The file and all of the tree that it includes, in order of their names. Generated headers are what their .proto says."""
        seen, waiting = set(), [path]
        while waiting:
            here = waiting.pop()
            if here in seen or self.read(here)[0] is None:
                continue
            seen.add(here)
            for name in self.read(here)[1]:
                proto = re.sub(r"(\.grpc)?\.pb\.h$", ".proto", name)
                waiting += [os.path.join("src", name), os.path.join(os.path.dirname(here), name), os.path.join("tests", name),
                            os.path.join("proto", proto)]
            if here.endswith(".proto"):
                waiting += ["proto/" + match.decode() for match in re.findall(rb'^import "([^"]+)"', self.read(here)[0], re.MULTILINE)]
        return sorted(seen)


def compile_commands(build):
    """How each file is compiled, by its path from here."""
    with open(os.path.join(build, "compile_commands.json")) as file:
        return {os.path.relpath(one["file"]): one for one in json.load(file)}


def keys(files, program, commands):
    """What a file's outcome depends on, as its path, its file in the cache, and its hash for the record."""
    version = re.search(rb"version \S+", output_of(program, "--version"))[0]
    common = hashlib.sha256(output_of(program, "--version") + open(".clang-tidy", "rb").read() +
                            output_of("dpkg-query", "-W", "-f", "${Package} ${Version}\n", *PACKAGES)).digest()
    sources = Sources()
    for path in files:
        command = commands[path]["command"].replace(os.getcwd(), ".") if path in commands else ""
        one = hashlib.sha256(common + command.encode())
        portable = hashlib.sha256(version + sources.read(".clang-tidy")[0] + command.encode())
        for part in sources.closure(path):
            digest = hashlib.sha256(part.encode()).digest() + hashlib.sha256(sources.read(part)[0]).digest()
            one.update(digest)
            portable.update(digest)
        yield path, os.path.join(CACHE, one.hexdigest()), portable.hexdigest()[:16]


def read_record():
    if not os.path.exists(RECORD):
        return {}
    with open(RECORD) as file:
        return dict(line.split() for line in file)


def write_record(hashes):
    with open(RECORD, "w") as file:
        file.writelines(f"{path} {hashes[path]}\n" for path in sorted(hashes) if os.path.exists(path))


class Tidy:
    def __init__(self, program, build, commands, options):
        self.program, self.build, self.commands, self.options = program, build, commands, options

    def flags(self, path):
        """Its flags and, except for a test, its library: names are unique only within a library."""
        command = self.commands[path]["command"] if path in self.commands else path
        library = [] if path.endswith("_test.cc") else re.findall(r"CMakeFiles/(\S+?)\.dir/", command)[:1]
        return " ".join(library + [word for word in command.split() if os.path.splitext(word)[1] not in (".cc", ".o")])

    def groups(self, due):
        """Files that may be looked at as one."""
        if len(due) <= ALONE:
            return [[one] for one in due]
        by_flags = {}
        for path, key in due:
            by_flags.setdefault(self.flags(path), []).append((path, key))
        groups = [of[first:first + TOGETHER] for of in by_flags.values() for first in range(0, len(of), TOGETHER)]
        return sorted(groups, key=len, reverse=True)

    def look(self, group):
        """Whether all of them are clean; says what is not."""
        if len(group) == 1:
            done = self.ask("-p", self.build, group[0][0])
            if done.returncode != 0:
                print(done.stdout or done.stderr, flush=True)
        else:
            done = self.look_at_once([path for path, _ in group])
        if done.returncode == 0:
            for _, key in group:
                with open(key, "w"):
                    pass
            return True
        if len(group) > 1 and (suspects := self.suspects(group, done.stdout)):
            for _, key in set(group) - suspects:
                with open(key, "w"):
                    pass
            return all([self.look([one]) for one in sorted(suspects)])
        half = len(group) // 2
        clean = half > 0 and all([self.look(group[:half]), self.look(group[half:])])
        if clean:
            errors = [line for line in done.stdout.splitlines() if "error:" in line]
            print(f"clang-tidy: {group[0][0]} to {group[-1][0]} pass only in smaller groups, which is slower:", *errors[:5], sep="\n  ", flush=True)
        return clean

    @staticmethod
    def suspects(group: list[tuple[str, str]], output: str) -> set[tuple[str, str]]:
        """The files with the findings of a joined run. Empty if it did not compile or has a finding in a header."""
        errors = re.findall(r"^(\S+):(\d+):\d+: error:", output, re.MULTILINE)
        if "clang-diagnostic-error" in output or any(not path.endswith("/whole.cc") for path, _ in errors):
            return set()
        by_line = []
        for one in group:
            with open(one[0]) as file:
                by_line += [one] * file.read().count("\n")
        return {by_line[int(line) - 1] for _, line in errors}

    def look_at_once(self, paths):
        """Here, so that the checks are those of the tree."""
        with tempfile.TemporaryDirectory(dir=self.build) as folder:
            whole = os.path.join(os.path.abspath(folder), "whole.cc")
            with open(whole, "w") as out:
                for number, path in enumerate(paths):
                    with open(path) as file:
                        text = file.read()
                    if path.endswith("_test.cc"):  # As in cmake/join_tests.cmake.
                        text = f"\nnamespace test{number} {{".join(text.rsplit("\nnamespace {", 1))
                    out.write(text)
            one = self.commands[paths[0]]
            with open(os.path.join(folder, "compile_commands.json"), "w") as out:
                json.dump([{**one, "command": one["command"].replace(one["file"], whole), "file": whole}], out)
            return self.ask("-p", folder, whole)

    def ask(self, *words):
        return subprocess.run([self.program, "--quiet", *self.options, *words], capture_output=True, text=True, check=False)


def main():
    anew = "--anew" in sys.argv
    program, build, *options = [word for word in sys.argv[1:] if word not in ("--anew", "--record")]
    os.makedirs(CACHE, exist_ok=True)
    for name in os.listdir(CACHE):
        if time.time() - os.path.getmtime(os.path.join(CACHE, name)) > FORGOTTEN_S:
            os.remove(os.path.join(CACHE, name))
    files = sys.stdin.read().split()
    due, commands = [], compile_commands(build)
    hashed, recorded = list(keys(files, program, commands)), read_record()
    for path, key, portable in hashed:
        if not anew and os.path.exists(key):
            os.utime(key)
        elif anew or recorded.get(path) != portable:
            due.append((path, key))
    print(f"clang-tidy: {len(due)} of {len(files)} files are to be looked at", file=sys.stderr, flush=True)
    tidy = Tidy(program, build, commands, options)
    with concurrent.futures.ThreadPoolExecutor(os.cpu_count()) as threads:
        clean = list(threads.map(tidy.look, tidy.groups(due)))
    if "--record" in sys.argv and all(clean):
        write_record(recorded | {path: portable for path, _, portable in hashed})
    return 0 if all(clean) else 1


if __name__ == "__main__":
    sys.exit(main())
