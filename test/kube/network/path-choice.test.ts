// The prober on a made-up network and clock. test/e2e/machines/networks has the real packets.
import { test } from 'tap'
import { seededRandom, SILENT_LOG, type Clock } from '../../../src/base/index.ts'
import type { Node } from '../../../src/kube/api/generated/core.ts'
import type { PodNetworkPath } from '../../../src/kube/network/pod-network/paths/choice.ts'
import { OFFER, offerOf } from '../../../src/kube/network/pod-network/paths/offer.ts'
import { PathProber } from '../../../src/kube/network/pod-network/paths/path-prober.ts'
import { peersOf, type OwnNodeNetwork } from '../../../src/kube/network/pod-network/peers.ts'
import { SELF } from './self.ts'

const KEY = Buffer.alloc(32, 7).toString('base64')

type Passes = (path: PodNetworkPath, to: string) => boolean

function node(number: number, offer: unknown, isReady = true): Node {
  return {
    metadata: { name: `n${number}`, annotations: { [OFFER]: JSON.stringify(offer) } },
    spec: { podCIDR: `10.${245 + (number >> 8)}.${number & 255}.0/24` },
    status: {
      addresses: [{ type: 'InternalIP', address: '10.243.0.12' }],
      conditions: [{ type: 'Ready', status: isReady ? 'True' : 'Unknown' }],
    },
  } as never
}

function start(
  own: Partial<OwnNodeNetwork> = {},
  nodes = [node(0, { ...own, backend: own.backend ?? 'auto', mtu: 1500 })],
  present?: PodNetworkPath,
) {
  const self = { ...SELF, ...own }
  const seen = { sent: 0, changes: 0, problem: undefined as string | undefined }
  let inFlight: [string, PodNetworkPath][] = []
  const silent = new Set<string>()
  let nextRound = () => {}
  const clock = { after: (_: number, fire: () => void) => (nextRound = fire) } as unknown as Clock
  const prober = new PathProber(
    { clock, log: SILENT_LOG, signal: new AbortController().signal },
    {
      send: (to, path) => void inFlight.push([to, path]),
      hasFallenSilent: ({ name }) => silent.has(name),
      onChange: () => {
        seen.changes++
      },
      onProblem: (problem) => void (seen.problem = problem),
    },
  )
  const plan = () => prober.plan(self, peersOf(nodes, self), () => present)[0]
  plan()
  prober.start()
  const run = (rounds: number, passes: Passes) => {
    for (let round = 0; round < rounds; round++) {
      for (const [to, path] of inFlight) if (passes(path, to)) prober.receive(to, path, true)
      seen.sent += inFlight.length
      inFlight = []
      nextRound()
    }
    return plan()
  }
  return { seen, run, silent }
}

const only =
  (wanted: string): Passes =>
  ({ carrier }) =>
    carrier === wanted

void test('the path prober picks direct routes on a LAN and sends one probe per round', async (t) => {
  const { seen, run } = start({ key: KEY })
  t.has(
    run(100, () => true),
    { path: { carrier: 'routes', mtu: 1500 } },
  )
  t.strictSame(seen, { sent: 100, changes: 0, problem: undefined })
})

void test('the path prober picks the best working path, and upgrades when a better one works', async (t) => {
  const { seen, run } = start({ key: KEY })
  t.strictSame(run(12, only('wireguard'))?.path, { carrier: 'wireguard', mtu: 1440 })
  const narrow: Passes = ({ carrier, mtu }) => carrier !== 'routes' && mtu <= 1350
  t.strictSame(run(5, narrow)?.path, { carrier: 'vxlan', mtu: 1350 })
  t.strictSame(run(40, () => true)?.open, ['routes'])
  t.equal(seen.problem, undefined)
})

void test('unanswered probes leave the path to a node unchanged and report the UDP port to open', async (t) => {
  const { seen, run } = start()
  run(1, () => true)
  run(14, () => false)
  t.equal(seen.problem, undefined, 'an agent may restart')
  t.equal(run(100, () => false)?.path.carrier, 'routes')
  t.match(seen.problem, /n0 \(10.243.0.12\) fails; .* UDP port 4789 .* install wireguard-tools/)
  run(1, () => true)
  t.equal(seen.problem, undefined)
})

void test('the path prober reports no problem for a node that is down, older or rolled back', async (t) => {
  const offer = { backend: 'auto', mtu: 1500 }
  for (const peer of [node(0, offer, false), node(0, undefined), node(0, { ...offer, by: 'v2' })]) {
    const { seen, run } = start({}, [peer])
    t.strictSame([run(100, () => false)?.open, seen.problem], [['routes'], undefined])
  }
})

void test('a restarted node agent keeps the network path that the kernel already has', async (t) => {
  const path = { carrier: 'vxlan', mtu: 1230 } as const
  t.strictSame(start({}, undefined, path).run(0, () => false)?.path, path)
})

void test('with the routes backend, a path that drops full-size packets is reported', async (t) => {
  const { seen, run } = start({ backend: 'routes' })
  run(5, ({ mtu }) => mtu <= 1400)
  t.match(seen.problem, /carries packets of 1400 bytes, but not full-size packets/)
})

void test('an hour of 5% probe loss each way changes no network path (seed 1)', async (t) => {
  const { seen, run } = start()
  const random = seededRandom(1)
  run(3600, () => random.next() < 0.95 ** 2)
  t.has(seen, { changes: 0, problem: undefined })
})

void test('the path prober probes 500 nodes in rotation and finds the one that fails', async (t) => {
  const nodes = Array.from({ length: 500 }, (_, at) => node(at, { backend: 'auto', mtu: 1500 }))
  const { seen, run } = start({}, nodes)
  run(100, () => true)
  t.equal(seen.sent, 1600)
  run(50, (_, to) => to !== '10.245.77.0')
  t.match(seen.problem, /pods of n77 \(\S+\) fails/)
})

void test("a node's malformed network backend annotation or WireGuard key is ignored", async (t) => {
  for (const bad of [null, 7, [], { backend: 'x', mtu: 1500 }, { backend: 'auto', mtu: '1\nx' }]) {
    t.equal(offerOf(node(0, bad)), undefined)
  }
  t.equal(offerOf(node(0, { backend: 'auto', mtu: 1500, key: `${KEY}\n[Peer]` }))?.key, undefined)
})

void test('the path prober suggests a firewall problem only once a silent node stays Ready', async (t) => {
  const { seen, run, silent } = start()
  run(5, () => true)
  silent.add('n0')
  run(50, () => false)
  t.match(seen.problem, /check that the machine at its end is up\.$/)
  run(10, () => false)
  t.match(seen.problem, /open UDP port/)
})
