#!/bin/sh
# Installs or upgrades a release and its systemd units. Containers keep running.
#
#   install.sh [--start | --root DIRECTORY] [--uninstall] [RELEASE]     default: the release next to this script
#
#   --start      also enable and start the units, or restart those that are running
#   --root       install under this directory, for building images; does not reload systemd
#   --uninstall  remove the installed files, but keep the state in /var/lib/skep and the settings in /etc/skep
set -eu

deploy=$(cd "$(dirname "$0")" && pwd)
root=
release=$deploy/release
if [ ! -d "$release" ]; then release=$deploy/dist/release; fi
start=no
uninstall=no
while [ $# -gt 0 ]; do
  case $1 in
    --root)
      root=${2:?"--root needs a directory"}
      shift
      ;;
    --start) start=yes ;;
    --uninstall) uninstall=yes ;;
    -h | --help)
      sed -n '2,/^set/{s/^# \{0,1\}//;/^set/d;p}' "$0"
      exit 0
      ;;
    -*)
      echo "Unknown option \"$1\". The options are --start, --root, --uninstall and --help." >&2
      exit 2
      ;;
    *) release=$1 ;;
  esac
  shift
done

library=$root/usr/lib/skep
units=$root/usr/lib/systemd/system
needrestart=$root/etc/needrestart/conf.d/skep.conf
programs='swarmctl skep-inspect skep-manager skep-worker'

if [ "$start" = yes ] && { [ -n "$root" ] || [ "$uninstall" = yes ]; }; then
  echo "Cannot combine --start with --root or --uninstall. Leave one of them out." >&2
  exit 2
fi
if [ -z "$root" ] && [ "$(id -u)" != 0 ]; then
  echo "Only root can change /usr/lib/skep. Run this script with sudo." >&2
  exit 1
fi
if [ -z "$root" ] && dpkg-query --search /usr/lib/skep/bin/node > /dev/null 2>&1; then
  echo "Skep is installed as a Debian package. Use apt to upgrade or remove it." >&2
  exit 1
fi

tell_systemd() {
  if [ -z "$root" ] && [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
}

if [ "$uninstall" = yes ]; then
  if [ -z "$root" ] && [ -d /run/systemd/system ]; then
    systemctl disable --now skep-manager.service skep-worker.service || true
    "$deploy/stop-proxy.sh" || true
  fi
  rm -rf "$library"
  rm -f "$units/skep-manager.service" "$units/skep-worker.service" "$needrestart"
  for program in $programs; do rm -f "$root/usr/bin/$program"; done
  tell_systemd
  echo "Skep was removed. Its state is still in $root/var/lib/skep."
  exit 0
fi

if [ ! -x "$release/bin/skep-manager" ]; then
  echo "Cannot install from $release: bin/skep-manager is missing. Run \"npm run build\" first." >&2
  exit 1
fi
if [ -z "$root" ] && ! "$release/bin/node" --version > /dev/null; then
  echo "Cannot install from $release: it does not run on this host. Use the $(uname -m) release on Linux with glibc." >&2
  exit 1
fi

mode=install
if [ -e "$library" ] && [ -e /var/lib/skep/node.json ]; then mode=upgrade; fi

# Copy first and then rename, so that a partly copied release is never in use.
umask 022
mkdir -p "$root/usr/lib" "$units" "$root/usr/bin" "$root/etc/skep"
rm -rf "$library.new" "$library.old"
cp -R "$release" "$library.new"
# Without its snapshot, swarmctl only starts more slowly.
[ -n "$root" ] || "$library.new/bin/skep-save-snapshot" || true
if [ -e "$library" ]; then mv "$library" "$library.old"; fi
mv "$library.new" "$library"
rm -rf "$library.old"
install -m 644 "$deploy/systemd/skep-manager.service" "$deploy/systemd/skep-worker.service" "$units/"
[ -e "$needrestart" ] || install -D -m 644 "$deploy/needrestart.conf" "$needrestart"
for program in $programs; do ln -sfn "../lib/skep/bin/$program" "$root/usr/bin/$program"; done
tell_systemd

echo "Skep is installed in $library."
if [ "$start" = yes ]; then
  "$deploy/start-units.sh" "$mode"
elif [ "$mode" = upgrade ]; then
  echo 'To use it, run "systemctl try-restart skep-manager skep-worker".'
else
  echo 'To start it, run "systemctl enable --now skep-worker".'
fi
if [ ! -e "$root/var/lib/skep/node.json" ] && [ ! -e "$root/var/lib/skep/raft/log" ]; then
  echo 'Next, run "swarmctl init" to create a cluster, or "swarmctl join" to join one.'
fi
