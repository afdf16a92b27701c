import { quote } from '../../../base/index.ts'
import { CHOOSE_SNAPSHOTTER } from '../../../machines/containerd/config.ts'
import { GATEWAY_IP, GATEWAYS } from './addresses.ts'
import { mountScript, type CgroupHierarchy } from '../../../os/isolation/cgroups.ts'
import { CNI_CONF_DIR } from './containerd-config.ts'

/** The folders that each machine has for itself, and their sources in its directory. */
const PRIVATE_DIRS = { '/run': 'run', '/var/lib': 'lib', '/var/log': 'log' }

/** What the first process of a machine needs to know. */
export interface LanInitScriptSettings {
  readonly name: string
  readonly ip: string
  /** Undefined on a LAN without IPv6. */
  readonly ipv6: string | undefined
  readonly dir: string
  readonly hierarchies: readonly CgroupHierarchy[]
  /** Host folders that must stay visible even if they lie below a private folder. */
  readonly keptDirs: readonly string[]
  readonly services: Readonly<Record<string, readonly string[]>>
  readonly mountDisk: string
  readonly prepare: string
}

/** The file inside a machine that holds the pid of a service. */
export function pidFile(service: string): string {
  return `/run/keelson/${service}.pid`
}

/** Shell text after which a link's IPv6 addresses work at once, and not two seconds later. */
export function skipDuplicateCheck(link: string): string {
  return `echo 0 >/proc/sys/net/ipv6/conf/${link}/accept_dad`
}

/** The delay before a restart grows while a service keeps failing within ten seconds. */
const SUPERVISE = `supervise() {
  name=$1 pidfile=$2 failures=0; shift 2
  while :; do
    IFS=. read -r began _ </proc/uptime
    sh -c 'echo $$ >"$0"; exec "$@"' "$pidfile" "$@" >>"$dir/$name.log" 2>&1
    echo "exited $name $?"
    : >"$pidfile"
    IFS=. read -r now _ </proc/uptime
    [ $((now - began)) -lt 10 ] || failures=0
    case $((failures += 1)) in 1 | 2) sleep 0.2 ;; 3 | 4 | 5) sleep 1 ;; *) sleep 5 ;; esac
  done 2>/dev/null
}`

/** The host's file may be a link into /run, whose target the machine's /run lacks. */
const RESOLV_CONF = `target=$(readlink -m /etc/resolv.conf)
case $target in /run/* | /var/lib/*) mkdir -p "\${target%/*}"; touch "$target" ;; esac
[ ! -e "$target" ] || mount --bind "$dir/resolv.conf" "$target"`

/**
 * The shell script that is a machine's PID 1. It prints its pid on the host, then its snapshotter,
 * and waits for a line that says that eth0 exists. It then prints `started`, and `exited NAME
 * STATUS` whenever a service ends. The shell reaps orphans while it waits.
 */
export function initScript(settings: LanInitScriptSettings): string {
  const { name, ip, ipv6, dir, hierarchies, services, prepare } = settings
  const supervised = Object.entries(services).map(
    ([service, argv]) => `supervise ${quote(service, pidFile(service), ...argv)} &`,
  )
  return `set -e
umask 022
dir=${quote(dir)}
read -r pid _ </proc/self/stat; echo "$pid"
mount -t proc proc /proc
echo ${quote(name)} >/proc/sys/kernel/hostname || hostname ${quote(name)}
for each in /proc/sys/*; do [ "$each" = /proc/sys/net ] || mount --bind -o ro "$each" "$each"; done
mount -t sysfs -o ro sysfs /sys
${mountScript(hierarchies)}
mkdir -p "$dir/run" "$dir/lib" "$dir/log"
mount -t tmpfs -o mode=755 tmpfs "$dir/run"
${settings.mountDisk}
${privateMounts(settings).join('\n')}
${RESOLV_CONF}
mount --make-rshared /
mkdir -p /run/keelson/covered/proc ${CNI_CONF_DIR}
# The kernel gives a pod's user namespace a /proc only if the node has one with no mounts inside.
# It is covered, so that no path leads to its writable settings.
mount -t proc proc /run/keelson/covered/proc
mount -t tmpfs -o ro tmpfs /run/keelson/covered
ln -s "$dir/hosts" /run/keelson/hosts
cd /var/lib
${CHOOSE_SNAPSHOTTER}
cd /
echo "$snapshotter"
read -r _
${ipv6 === undefined ? '' : skipDuplicateCheck('eth0')}
ip -batch - <<END
link set lo up
address add ${ip}/24 dev eth0
link set eth0 up
route add default via ${GATEWAY_IP}
END
${ipv6 === undefined ? '' : ipv6Script(ipv6)}
echo 1 >/proc/sys/net/ipv4/ip_forward
{ :
${prepare}
} >&2 </dev/null
set +e
${SUPERVISE}
echo started
${supervised.join('\n')}
wait
`
}

function ipv6Script(address: string): string {
  return `ip address add ${address}/64 dev eth0 nodad
ip route add default via ${GATEWAYS.IPv6}`
}

function privateMounts({ dir, keptDirs }: LanInitScriptSettings): readonly string[] {
  return Object.entries(PRIVATE_DIRS).flatMap(([target, source]) => [
    ...[dir, ...keptDirs]
      .filter((kept) => kept.startsWith(`${target}/`))
      .map((kept) => quote(kept, `${dir}/${source}${kept.slice(target.length)}`))
      .map((paths) => `mount --rbind -o X-mount.mkdir ${paths}`),
    `mount --rbind "$dir/${source}" ${target}`,
  ])
}
