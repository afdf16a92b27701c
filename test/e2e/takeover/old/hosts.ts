// Machines in namespaces on which the services of k3s and kubeadm run beside Keelson's.
import { mkdtemp, rename, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { quote } from '../../../../src/base/index.ts'
import { NamespaceLan } from '../../../../src/local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../../src/local/up/lan/leftovers.ts'
import { ChaosHost } from '../../../../src/verify/chaos/machines/chaos-host.ts'
import { TUNABLES } from '../../../harness/pods/upstream-node.ts'

export const PAUSE = 'registry.k8s.io/pause:3.10.1'
const DISK_BYTES = 2 ** 35

/** The old programs install themselves below /usr, and the kubelet insists on some tunables. */
const BOOT = `mkdir -p /var/lib/usr/upper /var/lib/usr/work /run/tunables
mount -t overlay -o lowerdir=/usr,upperdir=/var/lib/usr/upper,workdir=/var/lib/usr/work overlay /usr
${Object.entries(TUNABLES)
  .map(([name, value], at) => {
    return `echo ${value} >/run/tunables/${at}; mount --bind -o ro /run/tunables/${at} /proc/sys/${name}`
  })
  .join('\n')}`

/**
 * It passes Keelson's unit on to the usual stand-in. As in systemd, only the main process is ended.
 */
const SYSTEMCTL = `#!/bin/sh
units=/etc/systemd/system
for word; do case $word in kubelet* | k3s*) unit=\${word%.service} ;; esac; done
if [ "$1" = boot ]; then
  ${BOOT}
  for mark in $units/*.enabled; do
    [ ! -e "$mark" ] || "$0" start "$(basename "$mark" .enabled)"
  done
fi
[ -n "$unit" ] || exec "$0-keelson" "$@"
state=/run/$unit
runs() { [ -s $state.loop ] && kill -0 "$(cat $state.loop)" 2>/dev/null; }
case $1 in
  cat) cat $units/$unit.service && { cat $units/$unit.service.d/*.conf 2>/dev/null || :; } ;;
  is-active) runs && echo active ;;
  is-enabled) [ -e $units/$unit.enabled ] ;;
  enable) touch $units/$unit.enabled ;;
  restart) "$0" stop $unit && "$0" start $unit ;;
  start)
    [ -e $units/$unit.service ] || exit 5
    unless=$("$0" cat $unit | sed -n 's/^ConditionPathExists=!//p')
    ! runs && [ ! -e "$unless" ] || exit 0
    touch $state.wanted
    setsid "$0" loop $unit </dev/null >>/var/log/$unit.log 2>&1 &
    echo $! >$state.loop ;;
  loop)
    while [ -e $state.wanted ]; do
      text=$(sed -z 's/\\\\\\n/ /g' $units/$unit.service)
      set -a
      for file in $(echo "$text" | sed -n 's/^EnvironmentFile=-//p'); do
        [ ! -e $file ] || . $file
      done
      set +a
      sh -c "$(echo "$text" | sed -n 's/^ExecStartPre=//p')"
      sh -c "echo \\$\\$ >$state.pid; exec $(echo "$text" | sed -n 's/^ExecStart=//p')"
      rm $state.pid
      [ ! -e $state.wanted ] || sleep 1
    done ;;
  stop | disable)
    [ "$1" = stop ] || rm -f $units/$unit.enabled
    rm -f $state.wanted
    while runs; do kill "$(cat $state.pid 2>/dev/null)" 2>/dev/null; sleep 0.05; done ;;
esac
`

/** A LAN without a way out. */
export interface Lab {
  readonly lan: NamespaceLan
  /** A folder that all machines see. */
  readonly dir: string
  readonly hosts: readonly ChaosHost[]
  readonly stop: () => Promise<void>
}

export async function startLab(names: readonly string[]): Promise<Lab> {
  const dir = await mkdtemp(join(tmpdir(), 'keelson-takeover-'))
  const lan = await NamespaceLan.start({ dir: join(dir, 'lan'), isOffline: true, keptDirs: [dir] })
  const hosts: ChaosHost[] = []
  const stop = async (): Promise<void> => {
    await lan.stop()
    await removeLanDir(join(dir, 'lan'))
    await removeLanDir(dir)
  }
  try {
    for (const [at, name] of names.entries()) {
      const spec = { name, index: at + 1, diskBytes: DISK_BYTES, sandboxImage: PAUSE }
      const host = await ChaosHost.create(lan, spec)
      const systemctl = join(host.machine.dir, 'bin/systemctl')
      await rename(systemctl, `${systemctl}-keelson`)
      await writeFile(systemctl, SYSTEMCTL, { mode: 0o755 })
      await host.shell(BOOT)
      hosts.push(host)
    }
  } catch (error) {
    await stop()
    throw error
  }
  return { lan, dir, hosts, stop }
}

/** Writes files onto a machine's disk. Those that begin with `#!` can be run. */
export async function putFiles(
  host: ChaosHost,
  files: Readonly<Record<string, string>>,
): Promise<void> {
  for (const [path, text] of Object.entries(files)) {
    const mode = text.startsWith('#!') ? 755 : 644
    const script = `mkdir -p ${quote(dirname(path))}; cat >"$0"; chmod ${mode} "$0"`
    await host.machine.run(['sh', '-ec', script, path], text)
  }
}

/**
 * The bridge of a node's pods, and the routes to those of the others, as flannel's `host-gw` has.
 */
export function podNetworkOf(
  hosts: readonly ChaosHost[],
  host: ChaosHost,
  prefix: string,
): { readonly conflist: string; readonly routes: string } {
  const subnetOf = (one: ChaosHost): string => `${prefix}.${hosts.indexOf(one)}.0/24`
  const ipam = { type: 'host-local', subnet: subnetOf(host), routes: [{ dst: '0.0.0.0/0' }] }
  const plugins = [
    { type: 'bridge', bridge: 'cni0', isGateway: true, hairpinMode: true, ipam },
    { type: 'portmap', capabilities: { portMappings: true } },
  ]
  const routes = hosts
    .filter((one) => one !== host)
    .map((one) => `ip route replace ${subnetOf(one)} via ${one.machine.ip}`)
  return {
    conflist: JSON.stringify({ cniVersion: '1.0.0', name: 'cbr0', plugins }),
    routes: [':', ...routes].join('; '),
  }
}

/** What a kubelet needs on a shared host, as fields of its configuration. */
export const KUBELET_FIELDS = {
  apiVersion: 'kubelet.config.k8s.io/v1beta1',
  kind: 'KubeletConfiguration',
  cgroupDriver: 'cgroupfs',
  protectKernelDefaults: true,
  oomScoreAdj: 0,
  failSwapOn: false,
  makeIPTablesUtilChains: false,
  evictionHard: { 'memory.available': '10Mi' },
  imageGCHighThresholdPercent: 100,
  resolvConf: '',
}
