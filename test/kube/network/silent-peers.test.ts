// What an agent does while another node is silent. `keelson sim --failover` has the moves.
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { test } from 'tap'
import { seededRandom, SILENT_LOG } from '../../../src/base/index.ts'
import {
  FloatingIpHolder,
  type FloatingIpHandle,
} from '../../../src/kube/network/failover/floating-ip-holder.ts'
import { NodeFailureDetector } from '../../../src/kube/network/failover/node-failure-detector.ts'
import { rememberSilentPeers } from '../../../src/kube/network/failover/silent-peers.ts'
import {
  PeerNodeHealthTable,
  type SelfReportedHealth,
  type PeerNodeHealth,
} from '../../../src/kube/network/failover/peer-node-health-table.ts'
import type { PodNetworkPeer } from '../../../src/kube/network/pod-network/peers.ts'
import { parseClusterCidr } from '../../../src/kube/network/subnets.ts'
import { textOrEmpty } from '../../../src/os/index.ts'
import { ManualClock } from '../../harness/manual-clock.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'

const POD = '10.244.2.7'
const PEER: PodNetworkPeer = {
  name: 'b',
  address: '192.0.2.2',
  hops: [{ subnet: parseClusterCidr('10.244.2.0/24'), via: '192.0.2.2' }],
  offer: undefined,
  probeAddress: '10.244.2.0',
  answersProbes: true,
  isReady: true,
}
const ignore = (): void => {}

function createDeps() {
  const { signal } = new AbortController()
  return { clock: new ManualClock(), random: seededRandom(1), log: SILENT_LOG, signal }
}

void test('a restarted node agent still avoids an unresponsive node until that node answers', async (t) => {
  const restart = async (presence: SelfReportedHealth) => {
    const dir = temporaryDir(t)
    const before = new PeerNodeHealthTable('a')
    rememberSilentPeers(before, dir)
    await setImmediate()
    before.set(PEER, 'silent')
    await until('it is saved', () => textOrEmpty(join(dir, 'silent-peers.json')) !== '')
    const peerHealth = new PeerNodeHealthTable('a')
    peerHealth.setPresence(presence)
    rememberSilentPeers(peerHealth, dir)
    const deps = createDeps()
    const hooks = { probe: ignore, tcpProbe: ignore, hint: ignore, report: ignore }
    const detector = new NodeFailureDetector(deps, peerHealth, hooks)
    return { clock: deps.clock, detector, steering: () => peerHealth.steer(POD, false) }
  }
  const { clock, detector, steering } = await restart('trusted')
  t.equal(steering(), 'refuse')
  detector.setPeers([PEER])
  t.equal(steering(), 'refuse')
  detector.onAnswer(PEER.probeAddress, 'trusted')
  clock.advance(1000)
  t.equal(steering(), undefined, 'until the peer answers')

  const removed = await restart('trusted')
  removed.detector.setPeers([])
  t.equal(removed.steering(), undefined, 'or is no node any more')
  t.equal((await restart('starting')).steering(), undefined, 'a boot forgets it')
})

void test('a load balancer IP that another host answers for is reported, even while a node is silent', async (t) => {
  const reasonsAfter = async (ms: number, first: readonly PeerNodeHealth[]): Promise<string[]> => {
    const deps = createDeps()
    const reasons = new Set<string>()
    const lan: FloatingIpHandle = {
      address: '192.0.2.200',
      isAnswered: async () => true,
      take: async () => void t.fail('it takes the address'),
      release: async () => {},
      announce: ignore,
      report: ({ reason }) => reasons.add(reason),
    }
    const passed = first.map((health) => ({ name: 'b', health, isCordoned: false }))
    new FloatingIpHolder(deps, 'a', lan, false).follow({ holder: 'a', passed }, ['silent'])
    await deps.clock.advanceAtRest(ms)
    return [...reasons]
  }
  t.strictSame(await reasonsAfter(40_000, []), ['AddressNotAnnounced'])
  t.strictSame(await reasonsAfter(40_000, ['silent']), ['AddressNotAnnounced'])
  t.strictSame(await reasonsAfter(20_000, ['silent']), [], 'a hand-over has time')
  t.strictSame(await reasonsAfter(40_000, ['unattended']), [], 'a node without an agent keeps it')
})
