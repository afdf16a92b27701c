// A partial member: `server.js LAYER FLAGS`, with the flags of etcd that the benchmark gives.
import { mkdirSync, readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { createLevelDisk } from '../../../src/store/member/disk/level/level-disk.ts'
import { MEMBER_DEFAULTS, startMember } from '../../../src/store/member/index.ts'
import { realClock, realRandom, sha1 } from '../../../src/os/index.ts'
import { grpcNetwork } from '../../../src/store/raft/transport/index.ts'
import { http2Engine } from '../../../src/rpc/http2/index.ts'
import type { RpcServiceTable } from '../../../src/rpc/index.ts'
import { collectYoungAtOnce, tuneEngine } from '../../../src/os/supervisor/tune-engine.ts'
import { CLUSTER_VERSION, createServices } from '../../../src/store/server/index.ts'
import { fileLog, realLog, startBareRaft } from './bare-raft.ts'
import type { LAYERS } from './layers.ts'
import type { Parts } from './parts.ts'
import { startRelay } from './relay.ts'

const { positionals, values } = parseArgs({ strict: false })
const flag = (name: string): string => String(values[name])
const pem = (name: string): string => readFileSync(flag(name), 'utf8')

const tls = {
  certFile: flag('cert-file'),
  keyFile: flag('key-file'),
  clientCaFile: flag('trusted-ca-file'),
  clientCertRequired: true,
}
const members = flag('initial-cluster')
  .split(',')
  .map((pair, at) => ({ id: BigInt(at + 1), urls: pair.split('=').slice(1) }))
const self = BigInt(flag('name').slice(1))
const parts: Parts = {
  self,
  peers: members.filter(({ id }) => id !== self),
  peerUrl: flag('listen-peer-urls'),
  dataDir: flag('data-dir'),
  network: grpcNetwork(http2Engine, realClock, {
    acceptor: { tls },
    tls: () => ({ ca: pem('trusted-ca-file'), cert: pem('cert-file'), key: pem('key-file') }),
  }),
}

const STARTS: Readonly<Record<keyof typeof LAYERS, () => Promise<RpcServiceTable>>> = {
  grpc: () => startRelay(parts),
  raft: () => startBareRaft(parts, fileLog(parts.dataDir)),
  log: async () => startBareRaft(parts, await realLog(parts.dataDir)),
  apply: startWithState,
}

tuneEngine()
collectYoungAtOnce()
mkdirSync(parts.dataDir)
const server = http2Engine.createServer(await STARTS[positionals[0] as keyof typeof LAYERS](), {
  tls,
  receiveBytesMax: MEMBER_DEFAULTS.maxRequestBytes,
  concurrentStreamsMax: 1000,
  keepaliveMinTimeMs: 5000,
  keepaliveIntervalMs: 7_200_000,
  keepaliveTimeoutMs: 20_000,
})
await server.listen(flag('listen-client-urls'))

async function startWithState(): Promise<RpcServiceTable> {
  const { dataDir, network, peerUrl } = parts
  const disk = createLevelDisk(dataDir, SILENT_LOG)
  const deps = { clock: realClock, disk, network, random: realRandom(), log: SILENT_LOG, sha1 }
  const options = {
    ...MEMBER_DEFAULTS,
    name: flag('name'),
    initialCluster: flag('initial-cluster'),
    listenPeerUrls: [peerUrl],
    initialAdvertisePeerUrls: [peerUrl],
    advertiseClientUrls: [flag('listen-client-urls')],
    clusterVersion: CLUSTER_VERSION,
  }
  const member = await startMember(deps, options, (error) => {
    throw error
  })
  await member.upkeep.publish()
  return createServices(member)
}
