#!/bin/sh
# Starts the units after Skep's files are installed, and waits until the daemons respond.
#
#   start-units.sh install|upgrade [COMMAND]
#
#   install   enables the units, unless one is already enabled or running, and starts those that are enabled
#   upgrade   leaves stopped units stopped
#   COMMAND   starts and restarts units (default: systemctl)
#
# Either way, daemons that are running are restarted. Containers keep running.
set -eu

mode=$1
invoke=${2:-systemctl}
# The worker comes first: it announces its stop to the leader, which may be this machine's manager.
units='skep-worker.service skep-manager.service'

is_booted() { [ -d /run/systemd/system ] && ! systemd-detect-virt --quiet --chroot; }
is_enabled() { systemctl is-enabled --quiet "$1" 2> /dev/null; }
is_running() {
  is_booted || return 1
  case $(systemctl is-active "$1") in active | activating) ;; *) return 1 ;; esac
}

# The value of a variable in /etc/skep/PROCESS.env, or a default.
setting() { # PROCESS VARIABLE DEFAULT
  value=$(sed -n "s/^$2=[\"']\{0,1\}\([^\"']*\).*/\1/p" "/etc/skep/$1.env" 2> /dev/null | tail -n 1)
  echo "${value:-$3}"
}

# The worker starts the manager on promotion. Enable it here only if an earlier installation left manager state.
enable_units() {
  for unit in $units; do
    if is_enabled "$unit" || is_running "$unit"; then return; fi
  done
  set -- skep-worker.service
  if grep -qs '"role": *"manager"' "$(setting manager SKEP_STATE_DIR /var/lib/skep)/node.json"; then
    set -- "$@" skep-manager.service
  fi
  for unit in "$@"; do
    systemctl enable --quiet "$unit" || echo "Could not enable $unit. Enable it with systemctl." >&2
  done
}

answers() { /usr/lib/skep/bin/swarmctl --host "unix://$1" version --format json | grep -q '"manager":'; }

wait_until_answering() { # PROCESS SOCKET-VARIABLE
  socket=$(setting "$1" "$2" "/run/skep/$1.sock")
  deadline=$(($(date +%s) + 30))
  while is_running "skep-$1.service"; do
    # Test for the socket first, so that swarmctl does not take CPU time from a daemon that is starting.
    if [ -S "$socket" ] && answers "$socket"; then return; fi
    if [ "$(date +%s)" -ge "$deadline" ]; then
      echo "skep-$1 is not responding on $socket. See \"journalctl -u skep-$1\"." >&2
      return
    fi
    sleep 0.2
  done
}

if is_booted; then systemctl daemon-reload; fi
if [ "$mode" = install ]; then enable_units; fi
is_booted || exit 0

for unit in $units; do
  if is_running "$unit" || { [ "$mode" = install ] && is_enabled "$unit"; }; then
    "$invoke" restart "$unit" || echo "Could not start $unit. See \"journalctl -u $unit\"." >&2
  fi
done
wait_until_answering manager SKEP_MANAGER_SOCKET
wait_until_answering worker SKEP_WORKER_SOCKET
