// Runs in a user namespace, as the nodes of `keelson up` do without root.
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { seededRandom } from '../../../src/base/index.ts'
import { Event, Node, Pod } from '../../../src/kube/api/generated/core.ts'
import { NetworkPolicy } from '../../../src/kube/api/generated/networking.ts'
import { SIMULATED_LABEL } from '../../../src/kube/api/objects/simulated.ts'
import { withInformers, type KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { findProgram, runProgram } from '../../../src/os/index.ts'
import { withHostWatch } from '../../../src/kube/network/host/host-network-drift-monitor.ts'
import { NetworkPolicyEnforcer } from '../../../src/kube/network/policy/network-policy-enforcer.ts'
import type { PodNetworkAttachment } from '../../../src/kube/network/policy/model.ts'
import { FlushProofPolicyTables } from '../../../src/kube/network/policy/flush-proof-policy-tables.ts'
import { podRulesOf } from '../../../src/kube/network/policy/pod-rules.ts'
import { only } from '../../../src/kube/network/policy/ranges.ts'
import { NetworkPolicyTables } from '../../../src/kube/network/policy/network-policy-tables.ts'
import { startApi } from '../../harness/api/api.ts'
import { promptly } from '../../harness/until.ts'
import { startWorld } from '../../harness/api/world.ts'
import { isInOwnNetwork } from '../../harness/own-network.ts'
import { randomCluster } from '../../kube/network/policy/random-cluster.ts'

const DENY = { metadata: { namespace: 'default', name: 'deny' }, spec: { podSelector: {} } }
const ruleset = (): Promise<string> => runProgram(['nft', 'list', 'ruleset'])

async function hasOnlyGuard(): Promise<boolean> {
  const rules = await ruleset()
  return rules.match(/^table \w+/gm)?.join() === 'table bridge' && rules.includes('10.244.1.2')
}

/** Runs `work` while every call of nft fails. */
async function withBrokenNft(dir: string, work: () => Promise<unknown>): Promise<void> {
  const path = process.env['PATH']
  process.env['PATH'] = `${join(dir, 'broken')}:${path}`
  await work().finally(() => (process.env['PATH'] = path))
}

async function startNode(t: Test, unwatchable?: string) {
  const dir = t.testdir({ broken: { nft: t.fixture('symlink', '/bin/false') } })
  const watches = new Map<string, AbortSignal>()
  const world = await startWorld(t, {
    through: (api) => ({
      call: (...request) => api.call(...request),
      watch(path, signal, ...rest) {
        watches.set(/(\w+)\?/.exec(path)?.[1] ?? '', signal)
        if (path.includes(`/${unwatchable}?`)) throw new Error('the watch is down')
        return api.watch(path, signal, ...rest)
      },
    }),
  })
  const { client } = world
  await client.create(Node, { metadata: { name: 'n' }, spec: { podCIDR: '10.244.1.0/24' } })
  const spec = { nodeName: 'n', containers: [{ name: 'main', image: 'web' }] }
  const pod = await client.create(Pod, { metadata: { namespace: 'default', name: 'web' }, spec })
  const link = { port: 'veth1', mac: '02:00:00:00:00:01' }
  const attachment: PodNetworkAttachment = {
    sandboxId: 's',
    podUid: pod.metadata.uid,
    ip: '10.244.1.2',
    link,
  }
  const runtime = { hangs: false }
  const start = (own: KubeComponentDeps): NetworkPolicyEnforcer =>
    new NetworkPolicyEnforcer(withHostWatch(own, 'n', dir), {
      nodeName: 'n',
      stateDir: dir,
      dnsAddress: undefined,
      hasTunnel: false,
      families: ['IPv4'],
      listAttachments: async () => (runtime.hangs ? new Promise(() => {}) : [attachment]),
    })
  return { dir, world, client, watches, runtime, start }
}

if (isInOwnNetwork(import.meta.url, ['--map-root-user'], ['nft', 'ip'])) {
  const seed = Number(process.env['SEED'] ?? 1)
  await runProgram(['ip', 'link', 'set', 'lo', 'up'])

  void test('with no NetworkPolicy, a node has only anti-spoofing rules and does not watch all pods', async (t) => {
    const { dir, world, client, watches, start } = await startNode(t)
    const enforcer = start(world)
    await withBrokenNft(dir, () => enforcer.admit('s'))
    await promptly('a pod starts without nft, and the Node gets a Warning', async () => {
      const { items } = await client.list(Event)
      return items.some(({ reason }) => reason === 'AddressGuardNotApplied')
    })
    await enforcer.admit('s')
    t.ok(await hasOnlyGuard())
    t.notOk(watches.has('pods'))
    await client.create(NetworkPolicy, DENY)
    await promptly('the pod is isolated', async () =>
      (await ruleset()).includes('10.244.1.2 : goto'),
    )
    await client.delete(NetworkPolicy, DENY.metadata)
    await promptly('the filter is gone', hasOnlyGuard)
    t.ok(watches.get('pods')?.aborted)
  })

  void test('NetworkPolicy rules survive an agent exit and an nft failure, and the next agent takes over', async (t) => {
    const { dir, world, client, start } = await startNode(t)
    await client.create(NetworkPolicy, DENY)
    const ending = new AbortController()
    await start(withInformers({ ...world, signal: ending.signal })).admit('s')
    ending.abort()
    await promptly('the copy ends with the agent', async () => !(await ruleset()).includes('owned'))
    const rules = await ruleset()
    t.match(rules, '10.244.1.2 : goto')
    const failing = new AbortController()
    await withBrokenNft(dir, async () => {
      const next = start(withInformers({ ...world, signal: failing.signal }))
      await t.rejects(next.admit('s'), /cannot apply the network policies: nft failed/)
      failing.abort()
    })
    t.equal(await ruleset(), rules)
    await client.delete(NetworkPolicy, DENY.metadata)
    await start(world).admit('s')
    t.ok(await hasOnlyGuard())
  })

  void test('flushed NetworkPolicy rules are restored even while the container runtime hangs', async (t) => {
    const { world, client, runtime, start } = await startNode(t)
    await client.create(NetworkPolicy, DENY)
    await start(world).admit('s')
    runtime.hangs = true
    await runProgram(['nft', 'flush', 'ruleset'])
    await promptly('the rules are back', async () => (await ruleset()).includes('policies'))
    t.match(await runProgram(['nft', 'list table ip keelson-policies-1']), '10.244.1.2 : goto')
  })

  void test('an nft without owned tables causes a warning, and NetworkPolicies are still enforced', async (t) => {
    const { dir, world, client, start } = await startNode(t)
    const old = `#!/bin/sh\n[ "$1" != -i ] || { echo 'Error: no owners'; exit 1; }\nexec ${findProgram('nft')} "$@"`
    rmSync(join(dir, 'broken/nft'))
    writeFileSync(join(dir, 'broken/nft'), old, { mode: 0o755 })
    await client.create(NetworkPolicy, DENY)
    await withBrokenNft(dir, () => start(world).admit('s'))
    t.match(await ruleset(), '10.244.1.2 : goto')
    await promptly('the Node gets a Warning', async () => {
      const { items } = await client.list(Event)
      return items.some(({ message }) => message?.endsWith('nft failed: Error: no owners'))
    })
  })

  void test("a pod's start waits for the current NetworkPolicies even if their watch is broken", async (t) => {
    const { world, client, start } = await startNode(t, 'networkpolicies')
    const enforcer = start(world)
    await enforcer.admit('s')
    await client.create(NetworkPolicy, DENY)
    await enforcer.admit('s')
    t.match(await ruleset(), '10.244.1.2 : goto')
    await client.delete(NetworkPolicy, DENY.metadata)
    await enforcer.admit('s')
    t.ok(await hasOnlyGuard())
  })

  void test(`nft accepts random NetworkPolicy rules, and sets larger than its buffer (seed ${seed})`, async (t) => {
    const random = seededRandom(seed)
    const tables = new NetworkPolicyTables()
    const cluster = randomCluster(random)(1)
    for (let round = 0; round < 30; round++) {
      const node = randomCluster(random)(1)
      const kind = { isBridgeFiltered: round % 2 === 0, hasTunnel: round % 3 === 0 }
      await tables.replace([{ ...node, ...kind, pods: podRulesOf(node) }])
    }
    const sources = Array.from({ length: 10_000 }, (_, at) => only(0x0b00_0000n + BigInt(2 * at)))
    const ingress = [[{ sources }]]
    const pods = podRulesOf(cluster).map((pod) => ({ ...pod, ingress, egress: [] }))
    await tables.replace([{ ...cluster, pods, isBridgeFiltered: true, hasTunnel: true }])
    const rules = await ruleset()
    t.equal(rules.match(/\b11\.0\.\d+\.\d+/g)?.length, sources.length)
    t.equal(rules.match(/^table /gm)?.length, 2, 'no old table is left')
    t.match(rules, /udp dport 4789 .*drop/, 'pods cannot write into the tunnel')
    const copy = new FlushProofPolicyTables(t.testdirName, () => t.fail('the copy is lost'))
    await copy.replace([{ ...cluster, pods, isBridgeFiltered: true, hasTunnel: true }])
    const flushed = tables.names
    await runProgram(['nft', 'flush', 'ruleset'])
    t.equal((await ruleset()).match(/\b11\.0\.\d+\.\d+/g)?.length, sources.length, 'the copy stays')
    await copy.drop()
    t.equal(await ruleset(), '')
    const lost = await tables.replace([
      { ...cluster, pods: [], isBridgeFiltered: true, hasTunnel: true },
    ])
    t.same(lost, flushed, 'a change of the rules notices a flush before the monitor tells of it')
  })

  void test('creating a NetworkPolicy returns a warning if the cluster has a simulated node', async (t) => {
    const api = await startApi(t)
    const post = async (path: string, object: object): Promise<string | null> => {
      const type = { 'content-type': 'application/json' }
      return (await api.send('POST', path, JSON.stringify(object), type)).headers.get('warning')
    }
    const path = '/apis/networking.k8s.io/v1/namespaces/default/networkpolicies'
    const policy = { ...DENY, metadata: { generateName: 'deny-' } }
    await post('/api/v1/nodes', { metadata: { name: 'real' } })
    t.equal(await post(path, policy), null)
    await post('/api/v1/nodes', { metadata: { name: 'n', labels: { [SIMULATED_LABEL]: 'true' } } })
    t.match(await promptly('it warns', () => post(path, policy)), 'not enforced on simulated')
  })
}
