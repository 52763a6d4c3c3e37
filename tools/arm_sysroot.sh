#!/usr/bin/env bash
# arm_sysroot.sh FOLDER PACKAGE...
# Unpacks Debian's arm64 packages and their dependencies into FOLDER, for cmake/aarch64.cmake and qemu-aarch64 -L.
# apt keeps its lists and downloads in a temporary folder, so it needs no root and changes no package of this machine.
set -euo pipefail
sysroot=$(realpath -m "$1")
state=$(mktemp -d)
trap 'rm -rf "$state"' EXIT
mkdir -p "$state/lists/partial" "$state/archives/partial"
touch "$state/status"

apt_arm() {
  apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o "APT::Sandbox::User=$(id -un)" \
    -o "Dir::State=$state" -o "Dir::State::status=$state/status" -o "Dir::Cache=$state" -o Debug::NoLocking=1 "$@"
}
# The machine's hooks would act on its own package cache.
printf '#clear APT::Update::Post-Invoke;\n#clear APT::Update::Post-Invoke-Success;\n' > "$state/apt.conf"
apt_arm -c "$state/apt.conf" update
apt_arm install -y --download-only --no-install-recommends libc6-dev libstdc++6 "${@:2}"

rm -rf "$sysroot"
mkdir -p "$sysroot"
for archive in "$state"/archives/*.deb; do dpkg-deb --extract "$archive" "$sysroot"; done
# Absolute links would lead to this machine's files.
find "$sysroot" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
  ln -sfnr "$sysroot$(readlink "$link")" "$link"
done
