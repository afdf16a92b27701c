// What stands in for systemd on a machine in namespaces, so that `--install` and `keelson upgrade`
// work there. `test/e2e/vm/run.sh life-cycle` has the real one.
import { quote } from '../../../base/index.ts'
import { ENVIRONMENT_FILE } from '../../../machines/layout/unit.ts'

/** The output of the service, inside the machine. */
export const SERVICE_LOG = '/var/log/keelson.log'

/** Variables that the service gets beside the operator's, like systemd's `DefaultEnvironment`. */
export const DEFAULT_ENVIRONMENT = '/run/unit.environment'

/** While this file exists, a service that has ended stays down. */
export const NO_RESTARTS = '/run/unit.no-restarts'

/** A `systemctl` for the one unit. Like the unit, it restarts the service after two seconds. */
export const SYSTEMCTL = `#!/bin/sh
echo "$*" >>/var/log/systemctl.log
runs() { [ -s /run/unit.loop ] && kill -0 "$(cat /run/unit.loop)" 2>/dev/null; }
case $1 in
  show)
    if runs; then echo ActiveState=active; else echo ActiveState=inactive; fi
    echo "NRestarts=$(cat /run/unit.restarts 2>/dev/null | wc -l)" ;;
  enable) touch /etc/systemd/system/enabled ;;
  boot) [ ! -e /etc/systemd/system/enabled ] || "$0" start ;;
  start)
    ! runs || exit 0
    touch /run/unit.wanted
    rm -f /run/unit.restarts
    setsid "$0" loop </dev/null >>${SERVICE_LOG} 2>&1 &
    echo $! >/run/unit.loop ;;
  loop)
    line=$(sed -n 's/^ExecStart=//p' /etc/systemd/system/keelson.service)
    eval "$(sed -n 's/^Environment=MALLOC/export MALLOC/p' /etc/systemd/system/keelson.service)"
    set -a; . ${DEFAULT_ENVIRONMENT}; [ ! -e ${ENVIRONMENT_FILE} ] || . ${ENVIRONMENT_FILE}; set +a
    while [ -e /run/unit.wanted ]; do
      sh -c "echo \\$\\$ >/run/unit.pid; exec $line"
      rm /run/unit.pid
      [ ! -e ${NO_RESTARTS} ] || break
      [ ! -e /run/unit.wanted ] || { sleep 2; echo >>/run/unit.restarts; }
    done ;;
  stop | disable)
    [ "$1" = stop ] || rm -f /etc/systemd/system/enabled
    rm -f /run/unit.wanted
    while runs; do
      pid=$(cat /run/unit.pid 2>/dev/null)
      [ "$pid" = "$told" ] || kill "$pid" 2>/dev/null
      told=$pid
      sleep 0.05
    done ;;
esac
exit 0
`

/**
 * Shell text for each boot. The machine gets the /etc of `root`, and its changes go to its disk.
 */
export function ownEtcScript(root: string): string {
  const layers = `lowerdir=${root}/etc,upperdir=/var/lib/etc/upper,workdir=/var/lib/etc/work`
  return `mkdir -p /run/systemd/system /var/lib/etc/upper /var/lib/etc/work
mount -t overlay -o ${quote(layers)} overlay /etc
mkdir -p /etc/systemd/system`
}
