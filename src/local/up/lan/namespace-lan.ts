import type { Socket as UdpSocket } from 'node:dgram'
import { once } from 'node:events'
import { existsSync, realpathSync } from 'node:fs'
import { chmod, mkdir, realpath } from 'node:fs/promises'
import { BlockList, connect, type Socket } from 'node:net'
import { dirname, join } from 'node:path'
import { errorText } from '../../../base/index.ts'
import { runProgram } from '../../../os/index.ts'
import { familyOf, type IpAddressFamily } from '../../../base/net/addresses.ts'
import { BRIDGE, EGRESS_SOCKET, GATEWAY_IP, GATEWAYS, LAN_CIDRS, macOf } from './addresses.ts'
import {
  delegateControllers,
  makeCgroup,
  planCgroups,
  removalScript,
} from '../../../os/isolation/cgroups.ts'
import { skipDuplicateCheck } from './init-script.ts'
import { recordCgroups, removeLeftovers } from './leftovers.ts'
import { LanMachine, type LanMachineEnvironment, type LanMachineSpec } from './lan-machine.ts'
import {
  openNamespaces,
  runIp,
  type IsolationNamespaces,
} from '../../../os/isolation/namespaces.ts'
import { connectOutside, resolvConfText } from './outside.ts'
import { serveEgress, splice } from './relay.ts'
import { findCniPlugins } from '../../../kube/network/pod-network/plugins.ts'
import { programDirs, type ScriptProcess } from '../../../os/isolation/script-process.ts'
import { LanSocketMaker } from './socket-maker.ts'

const KEEP_ALIVE_MS = 60_000
/** These mean the LAN's own loopback and links, never the host's. */
const LOCAL_CIDRS = ['0.0.0.0/8', '127.0.0.0/8', '169.254.0.0/16', '::/127', 'fe80::/10']
/** These tunables belong to the LAN's namespace. Bridged packets need no connection tracking. */
const TUNE = `cd /proc/sys/net
echo 1 >ipv4/ip_forward
[ ! -e bridge/bridge-nf-call-iptables ] || echo 0 >bridge/bridge-nf-call-iptables`
const TUNE_IPV6 = `cd /proc/sys/net
${skipDuplicateCheck('default')}
echo 1 >ipv6/conf/all/forwarding
[ ! -e bridge/bridge-nf-call-ip6tables ] || echo 0 >bridge/bridge-nf-call-ip6tables`

/** Options of {@link NamespaceLan.start}. */
export interface LanOptions {
  /** Gets a folder for each machine. Only its owner may enter it. */
  readonly dir: string
  /** The machines get no way out. */
  readonly isOffline: boolean
  /** Ranges that never lead outside, such as those of pods. With one of IPv6, the LAN has it. */
  readonly privateCidrs?: readonly string[]
  /** Folders that services need, in case they lie below /run, /var/lib or /var/log. */
  readonly keptDirs?: readonly string[]
  /** Hears of what the machines must do without on this host. */
  readonly onWarning?: (text: string) => void
}

/**
 * A private network of machines on this host. It makes nothing in the host's own namespaces, and
 * ends with this process.
 */
export class NamespaceLan {
  /** A unix socket that connects to addresses of the LAN by HTTP CONNECT. */
  readonly egressSocket: string
  /** Whether containers get cgroups, and so limits. */
  readonly hasCgroups: boolean
  /** The start of a command line that runs a program in the LAN's network. */
  readonly enter: readonly string[]
  readonly machines: LanMachine[] = []
  readonly #dir: string
  readonly #host: LanMachineEnvironment
  readonly #sockets: LanSocketMaker
  readonly #closers: (() => unknown)[] = []
  #stopped: Promise<void> | undefined

  private constructor(
    dir: string,
    host: LanMachineEnvironment,
    outside: ScriptProcess | undefined,
  ) {
    this.egressSocket = join(dir, EGRESS_SOCKET)
    this.hasCgroups = host.cgroups.obstacle === undefined
    this.enter = host.namespaces.enter
    this.#dir = dir
    this.#host = host
    this.#sockets = new LanSocketMaker(this.enter)
    this.#closers.push(() => outside?.finish())
  }

  static async start(options: LanOptions): Promise<NamespaceLan> {
    const { privateCidrs = [], onWarning } = options
    const hasIpv6 = privateCidrs.some((cidr) => familyOf(cidr) === 'IPv6')
    const cniBinDir = findCniPlugins()
    if (cniBinDir === undefined) throw new Error('the CNI plugins are not installed')
    const dir = await prepareDir(options.dir)
    const cgroups = await planCgroups(process.geteuid?.() ?? 0)
    if (cgroups.obstacle)
      onWarning?.(`containers have no CPU or memory limits: ${cgroups.obstacle}`)
    await recordCgroups(dir, cgroups.folders)
    const namespaces = await openNamespaces(removalScript(cgroups.folders))
    let outside: ScriptProcess | undefined
    try {
      await Promise.all(
        cgroups.folders.map((each) => makeCgroup(each).then(() => delegateControllers(each))),
      )
      await buildNetwork(namespaces, privateCidrs, hasIpv6)
      outside = await openWayOut(namespaces, options)
      const isOffline = outside === undefined
      const keptDirs = keptDirsOf([cniBinDir, ...(options.keptDirs ?? [])])
      const resolvConf = isOffline ? '' : await resolvConfText()
      const lan = new NamespaceLan(
        dir,
        { namespaces, cgroups, cniBinDir, isOffline, hasIpv6, keptDirs, resolvConf },
        outside,
      )
      await lan.#serveEgress(privateCidrs)
      return lan
    } catch (error) {
      await Promise.all([outside?.finish(), namespaces.holder.finish()])
      throw error
    }
  }

  /** The directory of the machine with this name, which need not exist yet. */
  dirOf(name: string): string {
    return join(this.#dir, name)
  }

  /** Starts a machine. Resolves when its services have been started, not when they serve. */
  async addMachine(spec: LanMachineSpec): Promise<LanMachine> {
    if (this.#stopped !== undefined) throw new Error('the LAN has stopped')
    const machine = new LanMachine(spec, this.dirOf(spec.name), this.#host)
    this.machines.push(machine)
    await machine.start()
    return machine
  }

  /** Passes this process the connections that reach the gateway's address at a port. */
  async listen(
    port: number,
    onConnection: (socket: Socket) => void,
    family: IpAddressFamily = 'IPv4',
  ): Promise<void> {
    const server = await this.#sockets.make('listen', { host: GATEWAYS[family], port })
    const sockets = new Set<Socket>()
    server.on('error', () => undefined)
    server.on('connection', (socket) => {
      sockets.add(socket)
      socket.on('error', () => undefined).on('close', () => sockets.delete(socket))
      // Finds the connections of a machine that was killed.
      onConnection(socket.setNoDelay(true).setKeepAlive(true, KEEP_ALIVE_MS))
    })
    this.#closers.push(() => {
      server.close()
      for (const socket of sockets) socket.destroy()
    })
  }

  /** Makes a port of the gateway's address reach a port of the host's loopback. */
  relayIn(lanPort: number, hostPort: number): Promise<void> {
    return this.listen(lanPort, (near) => splice(near, connect(hostPort, '127.0.0.1')))
  }

  /** Opens a TCP connection from the gateway's address. */
  connect(ip: string, port: number): Promise<Socket> {
    return this.#sockets.make('connect', { host: ip, port })
  }

  /** A UDP socket in the LAN, bound to a free port. */
  udpSocket(family: IpAddressFamily = 'IPv4'): Promise<UdpSocket> {
    return this.#sockets.make('udp', family === 'IPv6' ? 'udp6' : 'udp4')
  }

  /** Routes a subnet, such as that of a node's pods, through a machine's address. */
  route(cidr: string, via: string): Promise<void> {
    return runIp(this.#host.namespaces, [`route replace ${cidr} via ${via}`])
  }

  /** Kills the machines. Resolves when their processes and cgroups are gone. */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop()
    return this.#stopped
  }

  /** An address outside the LAN is dialled from the host, as it would be without the socket. */
  async #serveEgress(privateCidrs: readonly string[]): Promise<void> {
    const inside = new BlockList()
    const typeOf = (ip: string): 'ipv4' | 'ipv6' => (familyOf(ip) === 'IPv6' ? 'ipv6' : 'ipv4')
    for (const cidr of [...LOCAL_CIDRS, ...Object.values(LAN_CIDRS), ...privateCidrs]) {
      const [network = '', bits] = cidr.split('/')
      inside.addSubnet(network, Number(bits), typeOf(network))
    }
    const dial = async (ip: string, port: number): Promise<Socket> => {
      if (inside.check(ip, typeOf(ip))) return this.connect(ip, port)
      const socket = connect(port, ip)
      await once(socket, 'connect')
      return socket
    }
    this.#closers.push(await serveEgress(this.egressSocket, dial))
  }

  async #stop(): Promise<void> {
    this.#sockets.close()
    await Promise.all(this.machines.map((machine) => machine.kill()))
    await Promise.all(this.#closers.map(async (close) => close()))
    await this.#host.namespaces.holder.finish()
  }
}

async function buildNetwork(
  namespaces: IsolationNamespaces,
  privateCidrs: readonly string[],
  hasIpv6: boolean,
): Promise<void> {
  if (hasIpv6) await runProgram([...namespaces.enter, 'sh', '-ec', TUNE_IPV6])
  await runIp(namespaces, [
    'link set lo up',
    `link add ${BRIDGE} address ${macOf(GATEWAY_IP)} type bridge`,
    `address add ${GATEWAY_IP}/24 dev ${BRIDGE}`,
    ...(hasIpv6 ? [`address add ${GATEWAYS.IPv6}/64 dev ${BRIDGE} nodad`] : []),
    `link set ${BRIDGE} up`,
    ...privateCidrs.map((cidr) => `route add unreachable ${cidr}`),
  ])
  await runProgram([...namespaces.enter, 'sh', '-ec', TUNE])
}

async function prepareDir(path: string): Promise<string> {
  await mkdir(path, { recursive: true })
  await chmod(path, 0o700)
  await removeLeftovers(path)
  return realpath(path)
}

async function openWayOut(
  namespaces: IsolationNamespaces,
  { isOffline, onWarning }: LanOptions,
): Promise<ScriptProcess | undefined> {
  if (isOffline) return undefined
  return connectOutside(namespaces).catch((error: unknown) => {
    onWarning?.(`containers cannot reach the outside: ${errorText(error)}`)
    return undefined
  })
}

function keptDirsOf(more: readonly string[]): readonly string[] {
  const dirs = [dirname(process.execPath), ...programDirs(), ...more].filter(existsSync)
  return [...new Set(dirs.flatMap((dir) => [realpathSync(dir), dir]))]
}
