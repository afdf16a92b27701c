import { mkdir, mkdtemp } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { assert, SILENT_LOG } from '../../../base/index.ts'
import { connect, type Client } from '../../../client/index.ts'
import type { ApiServerConnectionConfig } from '../../../kube/client/access.ts'
import { ApiClient } from '../../../kube/client/api-client.ts'
import { ApiServerFailover } from '../../../kube/client/http/api-server-failover.ts'
import { KubeClient } from '../../../kube/client/kube-client.ts'
import { loadKubeconfig } from '../../../kube/client/kubeconfig/index.ts'
import { findProgram, freePort, realClock, realRandom } from '../../../os/index.ts'
import { FILES } from '../../../machines/layout/machine-dir.ts'
import { MAIN } from '../../../os/program/program-path.ts'
import { GATEWAY_IP } from '../../../local/up/lan/addresses.ts'
import { NamespaceLan } from '../../../local/up/lan/namespace-lan.ts'
import { removeLanDir } from '../../../local/up/lan/leftovers.ts'
import { isRoot } from '../../../os/isolation/namespaces.ts'
import { publishTcp } from '../../../local/up/lan/published-ports.ts'
import { findObstacle } from '../../../local/up/lan/requirements.ts'
import { UpRegistry } from '../../../local/up/up-registry.ts'
import type { HostBuiltTestImage } from '../../workloads/local-image.ts'
import { DISK, ChaosHost } from './chaos-host.ts'
import { SANDBOX_IMAGE, storeImages } from './images.ts'

/** The API's address, which the leader of the store holds. */
export const API_ADDRESS = '10.243.0.200'

const MIRROR_PORT = 5000
const MEMBERS = 3
const CALL_MS = 5000
const DATA_DIR = `${DISK}/machine`
const PROGRAMS = ['arping', 'busybox', 'fallocate', 'flock', 'losetup', 'mkfs.ext4', 'perl']

/** With the default failover time, no fault would last long enough to move a pod. */
const SHORT_FAILOVER = '--node-failover-time=20s'

/** What a node of a site needs. */
export const NODE_FLAGS: readonly string[] = [
  `--sandbox-image=${SANDBOX_IMAGE}`,
  `--registry-mirror=*=http://${GATEWAY_IP}:${MIRROR_PORT}`,
  // A run would otherwise wait five minutes after each full disk.
  '--eviction-pressure-transition-period=5s',
]

/** What to set up. */
export interface ChaosMachineClusterSpec {
  /** The first three are members. Of fewer than three, only the first is. */
  readonly machines: number
  /** The URLs of modules that each Node process of the machines imports first. */
  readonly preloads: readonly string[]
  /** More flags for `init` and `join --control-plane`. */
  readonly memberFlags?: readonly string[]
  /** Whether availability is judged. That needs an Ingress, and Kubernetes' default times. */
  readonly hasBudgets?: boolean | undefined
  /** Whether the views of health are judged. That needs the default times too. */
  readonly hasHealth?: boolean | undefined
  readonly diskBytes?: number
  /** More images for the registry. */
  readonly images?: readonly HostBuiltTestImage[]
  readonly tell: (progress: string) => void
}

/** Why this host cannot run a site; undefined if it can. */
export async function siteObstacle(
  hasBudgets = false,
  hasVolumes = false,
): Promise<string | undefined> {
  if (!isRoot()) return 'the disks of the machines are loop devices, which need root'
  const programs = [
    ...PROGRAMS,
    ...(hasBudgets ? ['haproxy', 'conntrack'] : []),
    ...(hasVolumes ? ['btrfs', 'rsync'] : []),
  ]
  const missing = programs.filter((name) => findProgram(name) === undefined)
  return missing.length > 0 ? `install ${missing.join(', ')}` : findObstacle()
}

/** A LAN without a way out, with a registry, and machines that ran `init` and `join`. */
export class ChaosMachineCluster {
  readonly lan: NamespaceLan
  readonly hosts: ChaosHost[] = []
  /** A folder that all machines see, which no fault affects. */
  readonly sharedDir: string
  readonly #dir: string
  readonly #closers: (() => unknown)[] = []

  private constructor(lan: NamespaceLan, dir: string) {
    this.lan = lan
    this.#dir = dir
    this.sharedDir = join(dir, 'shared')
  }

  /** Makes the LAN, which has no machines yet. */
  static async open(): Promise<ChaosMachineCluster> {
    const dir = await mkdtemp(join(tmpdir(), 'keelson-chaos-'))
    const keptDirs = [dir, join(MAIN, '../../../..')]
    return new ChaosMachineCluster(
      await NamespaceLan.start({ dir: join(dir, 'lan'), isOffline: true, keptDirs }),
      dir,
    )
  }

  get members(): readonly ChaosHost[] {
    return this.hosts.slice(0, this.hosts.length < MEMBERS ? 1 : MEMBERS)
  }

  /** Sets the cluster up as docs/cluster/machines.md says. Resolves when all nodes are ready. */
  async install(plan: ChaosMachineClusterSpec): Promise<void> {
    const { machines, preloads, memberFlags = [], hasBudgets, hasHealth, tell } = plan
    await mkdir(this.sharedDir)
    await storeImages(this.#dir, hasBudgets, plan.images)
    await this.#serveImages()
    for (let index = 1; index <= machines; index++) {
      this.hosts.push(await ChaosHost.start(this.lan, index, preloads, plan.diskBytes))
    }
    const [first, ...others] = this.hosts as [ChaosHost, ...ChaosHost[]]
    tell(`keelson init on ${first.name}`)
    const times = hasBudgets || hasHealth ? [] : [SHORT_FAILOVER]
    const clusterFlags = [`--api-address=${API_ADDRESS}`, ...times]
    await first.keelson(['init', '--install', ...clusterFlags, ...NODE_FLAGS, ...memberFlags])
    for (const host of others) {
      tell(`keelson join on ${host.name}`)
      const isMember = this.members.includes(host)
      const role = isMember ? ['--control-plane'] : []
      const [, ...line] = (await first.keelson(['token', 'create', ...role])).split(' ')
      await host.keelson([...line, '--install', ...NODE_FLAGS, ...(isMember ? memberFlags : [])])
    }
  }

  /** The administrator's client, which uses whichever API server answers. */
  async api(issuer: ChaosHost | undefined = this.hosts[0]): Promise<KubeClient> {
    const servers = await this.apiServers(issuer)
    const [access] = servers
    assert(access !== undefined, 'a site has a member')
    const failover = new ApiServerFailover(access, {
      clock: realClock,
      random: realRandom(),
      log: SILENT_LOG,
    })
    failover.setServers(servers.map(({ url }) => url))
    const { transport } = failover
    const name = 'keelson-chaos'
    return new KubeClient(new ApiClient({ transport, clock: realClock, name, callMs: CALL_MS }))
  }

  /** The administrator's access to the API server of each member. */
  async apiServers(
    issuer: ChaosHost | undefined = this.hosts[0],
  ): Promise<readonly ApiServerConnectionConfig[]> {
    const file = join(this.#dir, 'kubeconfig')
    await issuer?.shell('cp "$1" "$2"', `${DATA_DIR}/${FILES.kubeconfig}`, file)
    const access = { ...(await loadKubeconfig({ file, env: {} })), serverName: 'kubernetes' }
    return (await this.#publish(6443)).map((url) => ({ ...access, url }))
  }

  /** A client of each member of the store. */
  async stores(): Promise<readonly Client[]> {
    const read = (file: string) => this.hosts[0]?.shell('cat "$1"', `${DATA_DIR}/${file}`)
    const pair = await read(FILES.storeCertificate)
    const tls = { ca: await read(`${FILES.storeKeys}/ca.crt`), cert: pair, key: pair }
    return (await this.#publish(2379)).map((url, at) => {
      const serverName = this.members[at]?.machine.ip
      const client = connect({ endpoints: [url], tls: { ...tls, serverName } })
      this.#closers.push(() => client.close())
      return client
    })
  }

  /** The machines that have an address. */
  async holdersOf(address: string): Promise<readonly ChaosHost[]> {
    const hosts = this.hosts.filter(({ isOn }) => isOn)
    const lists = await Promise.all(hosts.map((host) => host.shell('ip -4 address')))
    return hosts.filter((_, at) => lists[at]?.includes(` ${address}/`))
  }

  /** Kills the machines, and deletes their files. */
  async close(): Promise<void> {
    for (const close of this.#closers.toReversed()) await close()
    await this.lan.stop()
    await removeLanDir(join(this.#dir, 'lan'))
    await removeLanDir(this.#dir)
  }

  async #serveImages(): Promise<void> {
    const registry = new UpRegistry({
      dir: this.#dir,
      anyPort: true,
      isOffline: true,
      isOwnerOnly: true,
    })
    await this.lan.listen(MIRROR_PORT, (socket) => registry.serveNode(socket))
  }

  /** URLs on this host's loopback that lead to a port of each member. */
  async #publish(port: number): Promise<readonly string[]> {
    const urls: string[] = []
    for (const { machine } of this.members) {
      const at = { address: '127.0.0.1', port: await freePort() }
      const targets = () => [{ address: machine.ip, port }]
      this.#closers.push(publishTcp(at, { lan: this.lan, targets }, () => undefined))
      urls.push(`https://${at.address}:${at.port}`)
    }
    return urls
  }
}
