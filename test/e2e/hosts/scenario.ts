// A machine's short life that uses each host program, from `init` to `reset`.
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Test } from 'tap'
import { NODE_FLAGS, startHosts, type Host } from '../../harness/machines.ts'
import { runningCommandOf, temporaryDir } from '../../harness/processes.ts'
import { eventually } from '../../harness/until.ts'
import { PATIENCE_MS, writeImage } from '../../harness/contents.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const BALANCER = '10.243.0.201'
const VERSIONS = `nft --version; ip -V; iptables --version; containerd --version; runc --version | head -1
  /usr/bin/restic version 2>/dev/null || restic version`
const NETWORK_STATE =
  'nft list tables | sed -n /keelson/p; ls /sys/class/net; ip -4 -brief address; ip route'

/** How a host differs from this one. */
export interface HostKind {
  /** A root whose programs replace this host's. */
  readonly root?: string
  /** Scripts that replace single programs, by name. */
  readonly standIns?: Readonly<Record<string, string>>
}

/** Shell text that prints the page at an address, or nothing. */
const get = (address: string): string =>
  `printf 'GET / HTTP/1.0\\r\\n\\r\\n' | busybox nc -w 2 ${address} 2>/dev/null | tail -1`

/** The findings of `doctor` about programs and the node. */
async function findings(host: Host): Promise<HealthFinding[]> {
  const json = await host.keelsonOutput('doctor', '--output=json')
  const all = (JSON.parse(json) as { findings: HealthFinding[] }).findings
  return all.filter(({ check }) => ['programs', 'trial', 'node'].includes(check))
}

/** Stops the agent while `work` runs, so that nothing is repaired meanwhile. */
async function withoutRepairs(host: Host, work: () => Promise<void>): Promise<void> {
  const pids = await host.machine.pids()
  const monitor = pids.find((pid) => /^\S*nft monitor/.test(runningCommandOf(pid)))
  const agent = Number(/^PPid:\s+(\d+)/m.exec(readFileSync(`/proc/${monitor}/status`, 'utf8'))?.[1])
  process.kill(agent, 'SIGSTOP')
  await work().finally(() => process.kill(agent, 'SIGCONT'))
}

export async function checkHost(t: Test, { root, standIns = {} }: HostKind): Promise<void> {
  const addHost = await startHosts(t)
  const [host, desk] = await Promise.all([addHost('server', root), addHost('desk')])
  const install = (name: string, script: string): void =>
    writeFileSync(join(host.bin, name), script, { mode: 0o755 })
  for (const [name, script] of Object.entries(standIns)) install(name, script)
  t.comment(await host.shell(VERSIONS))
  const kubectl = (line: string, input?: string) => host.kubectl(`-n=default ${line}`, input)
  const events = (reason: string) =>
    kubectl(`get events --field-selector=reason=${reason} -o=jsonpath={..message}`)
  const before = await host.shell(NETWORK_STATE)

  const dir = temporaryDir(t)
  const backups = join(dir, 'backups')
  const password = join(dir, 'password')
  writeFileSync(password, 'correct horse\n')
  await host.keelson('init', '--install', ...NODE_FLAGS)
  await host.keelson('image', 'load', await writeImage(dir))
  await kubectl(
    `-n=kube-system create configmap keelson-cloud-provider --from-literal=addresses=${BALANCER}`,
  )
  await kubectl('create -f -', readFileSync('test/e2e/hosts/workloads.yaml', 'utf8'))
  await kubectl(`wait pods --all --for=condition=Ready --timeout=${PATIENCE_MS}ms`)
  const podIp = await kubectl('get pod/web -o=jsonpath={.status.podIP}')

  // The agent serves `kubectl exec`, and is stopped for a while.
  const inPod = async (name: string): Promise<(address: string) => Promise<string>> => {
    const own = await kubectl(`exec ${name} -- readlink /proc/self/ns/net`)
    const find = `for p in /proc/[0-9]*; do [ "$(readlink $p/ns/net)" != '${own}' ] || echo $p; done`
    const [folder] = (await host.shell(find)).split('\n')
    return (address) =>
      host.shell(
        `nsenter --net=${folder}/ns/net --mount=${folder}/ns/mnt /bin/sh`,
        `PATH=/bin; ${get(address)}`,
      )
  }
  const [friend, stranger] = await Promise.all([inPod('friend'), inPod('stranger')])
  const answers = (what: string, ask: () => Promise<string>) =>
    t.resolves(
      eventually(what, async () => (await ask()) === 'hello'),
      what,
    )
  const checkTraffic = async (): Promise<void> => {
    await answers('a pod answers by name', () => kubectl('exec -i friend -- sh', get('web 80')))
    await answers('at its host port', () => desk.shell(get(`${host.machine.ip} 24000`)))
    await answers('at its load balancer', () => desk.shell(get(`${BALANCER} 80`)))
    t.equal(await stranger(`${podIp} 8080`), '', 'the policy keeps a stranger out')
  }
  await checkTraffic()

  await withoutRepairs(host, async () => {
    await host.shell('nft flush ruleset')
    t.equal(await stranger(`${podIp} 8080`), '', 'also between a flush and its repair')
    t.equal(await friend(`${podIp} 8080`), 'hello', 'while a friend passes')
  })
  await host.shell(`ip address del ${BALANCER}/32 dev eth0`)
  await desk.shell('ip neigh flush all')
  await eventually('the rules are back', async () =>
    /hostPorts/.test(await events('NetworkRestored')),
  )
  await checkTraffic()
  t.equal(await events('HostProgramFailed'), '', 'no program has failed')
  t.strictSame(
    (await findings(host)).filter(({ level }) => level !== 'ok'),
    [],
  )

  const flags = [backups, `--password-file=${password}`, '--output=json']
  t.match(JSON.parse(await host.keelson('volume', 'backup', ...flags)), {
    volumes: [{ outcome: 'saved' }],
  })
  t.match(await host.keelson('volume', 'list', ...flags), 'default/pages')

  install('nft', '#!/bin/sh\necho "Error: out of order" >&2; exit 1')
  await kubectl('create service clusterip other --tcp=80')
  await eventually('an Event has the words of nft', async () =>
    /rules for IPv4 Services: nft failed: Error: out of order/.test(
      await events('HostProgramFailed'),
    ),
  )
  const ofNode = async () => (await findings(host)).filter(({ check }) => check === 'node')
  t.match(await ofNode(), [{ level: 'failure', message: 'nft failed: Error: out of order' }])
  install('nft', standIns['nft'] ?? '#!/bin/sh\nexec /usr/sbin/nft "$@"')
  await kubectl('delete service other')
  await eventually('doctor is content again', async () => (await ofNode())[0]?.level === 'ok')

  await host.keelson('reset', '--yes')
  t.equal(await host.shell(NETWORK_STATE), before, 'reset leaves the network as it was')
}
