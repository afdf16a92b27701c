import { spawnSync } from 'node:child_process'
import { readFileSync, writeFileSync } from 'node:fs'
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { STANDARD_KINDS } from '../../../src/kube/addons/federation/kinds.ts'
import { Placement } from '../../../src/kube/addons/federation/resources.ts'
import {
  ConfigMap,
  Namespace,
  Pod,
  Secret,
  ServiceAccount,
} from '../../../src/kube/api/generated/core.ts'
import { conditionOf } from '../../../src/kube/api/objects/conditions.ts'
import { isReady } from '../../../src/kube/api/objects/pods.ts'
import { keyOf } from '../../../src/kube/api/objects/resource.ts'
import type { KubeComponentDeps } from '../../../src/kube/client/cache/informers.ts'
import { runSimulatedNodes } from '../../../src/kube/node/simulated-nodes.ts'
import { exitOnSignals } from '../../../src/os/index.ts'
import { controllerCommands } from '../../harness/control-plane/commands.ts'
import { connectTo, etcd, Stack, upstreamVersion } from '../../harness/index.ts'
import { keelson, type CommandResult } from '../../harness/run-keelson.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startBlackHole } from './black-hole.ts'
import { eachKind } from './placed-kinds.ts'
import { startUp } from '../../harness/up.ts'

// A hub and three members with simulated nodes: two of Keelson, and one of Kubernetes' programs.

t.setTimeout(900_000)

const EXAMPLE = 'examples/addons/federation.yaml'
/** The example's `failoverSeconds`, and the default of `probeSeconds`. */
const FAILOVER_MS = 15_000
const PROBE_MS = 5000
const WAIT_MS = 45_000
const HUB_FLAGS = ['--nodes=0', '--addons=federation']

interface Cluster {
  readonly kubeconfig: string
  readonly world: KubeComponentDeps
}

async function startOurs(t: Test, flags: readonly string[], dir = temporaryDir(t)) {
  const args = ['--members=1', '--runtime=simulated', '--no-console', ...flags]
  const { program: up, kubeconfig } = await startUp(t, dir, args)
  const ending = new AbortController()
  t.teardown(() => ending.abort())
  return { up, dir, kubeconfig, world: (await connectTo(kubeconfig, 'test', ending.signal)).world }
}

async function startUpstream(t: Test): Promise<Cluster & { readonly port: number }> {
  const stack = await Stack.start({ upstreamApiOn: etcd('etcd'), controllers: 'none' })
  t.teardown(() => stack.stop())
  const { keysDir, kubeconfig, port } = stack.place
  for (const [program = '', ...args] of controllerCommands(stack.place)) {
    const signs = program === 'kube-controller-manager'
    const key = signs ? [`--service-account-private-key-file=${keysDir}/sa.key`] : []
    startProgram(t, program, [...args, ...key])
  }
  void runSimulatedNodes(await stack.connect('nodes'), { names: ['node-1'] })
  return { kubeconfig, port, world: await stack.connect('test') }
}

async function kubectl(t: Test, { kubeconfig }: Cluster, line: string): Promise<string> {
  const args = [`--kubeconfig=${kubeconfig}`, `--cache-dir=${kubeconfig}.cache`, ...line.split(' ')]
  const program = startProgram(t, 'kubectl', args)
  if ((await program.exited).code !== 0) throw new Error(`kubectl ${line}: ${program.stderr}`)
  return program.stdout
}

function podsOf({ world }: Cluster): readonly Pod[] {
  return world.informers.of(Pod).cache.list('site')
}

/** Resolves when the Placement's current spec is ready. Rejects with the cause if it is not. */
async function whenReady({ world }: Cluster, at: Placement['metadata']): Promise<void> {
  let message: string | undefined
  await until(
    'the Placement is ready',
    () => {
      const { status } = world.informers.of(Placement).cache.get(keyOf(at)) ?? {}
      const ready = conditionOf(status?.conditions, 'Ready')
      message = ready?.message
      return ready?.status === 'True' && ready.observedGeneration === at.generation
    },
    WAIT_MS,
  ).catch(() => Promise.reject(new Error(`${keyOf(at)} is not ready: ${message}`)))
}

/** Members default and assign fields in their own ways, which an update must not upset. */
async function placeEachKind(t: Test, hub: Cluster, members: readonly Cluster[]): Promise<void> {
  const { client } = hub.world
  const metadata = { namespace: 'each', name: 'each' }
  const versions = (): Promise<string[]> =>
    Promise.all(
      members.map(async ({ world }) => {
        const found = await Promise.all(
          STANDARD_KINDS.map((one) => world.client.get(one, metadata)),
        )
        return found.map((object) => object?.metadata.labels?.['version'] ?? '').join('')
      }),
    )
  await client.create(Namespace, { metadata: { name: metadata.namespace } })
  for (const version of ['1', '2']) {
    const spec = { objects: eachKind(version) }
    await whenReady(hub, (await client.apply(Placement, { metadata, spec }, 'test')).metadata)
    const wanted = members.map(() => version.repeat(STANDARD_KINDS.length))
    t.same(await versions(), wanted, `each member has version ${version} of each kind`)
  }
  await client.delete(Placement, metadata)
  await until('the copies are gone', async () => (await versions()).join('') === '', WAIT_MS)
}

const hasKubectl = spawnSync('kubectl', ['version', '--client']).status === 0
const hasTools = hasKubectl && upstreamVersion() !== undefined && etcd('etcd') !== undefined
const skip = !hasTools && 'Kubernetes, kubectl or etcd is not on PATH: run .ci/tools'

void test(
  'a federation hub places workloads and fails them over, and members keep running without it',
  { skip },
  async (t) => {
    // An exit, unlike a signal, ends the stack's processes.
    exitOnSignals()
    const [hub, main, us1, us2] = await Promise.all([
      startOurs(t, HUB_FLAGS),
      startOurs(t, ['--addons=none']),
      startOurs(t, ['--addons=none']),
      startUpstream(t),
    ])
    const members = [main, us1, us2]
    const relay = await startBlackHole(t, us2.port)
    const env = { ...process.env, KUBECONFIG: hub.kubeconfig }
    const federation = (line: string) => keelson(t, ['federation', ...line.split(' ')], { env })
    const joinAs = (name: string, { kubeconfig }: Cluster, flags: string) =>
      federation(`join ${name} --kubeconfig ${kubeconfig} ${flags}`)
    const running = (): string =>
      members.map((one) => (podsOf(one).every(isReady) ? podsOf(one).length : 'starting')).join(' ')
    /** Resolves with the milliseconds until exactly these pods exist, all of them ready. */
    const runs = async (wanted: string): Promise<number> => {
      const began = performance.now()
      await until(wanted, () => running() === wanted, WAIT_MS).catch(async () => {
        const { out, err } = await federation('status')
        throw new Error(`the pods are ${running()}, not ${wanted}\n${out}${err}`)
      })
      t.pass(`the pods are ${wanted}`)
      return Math.round(performance.now() - began)
    }

    const done = async (command: Promise<CommandResult>): Promise<string> => {
      const { code, out, err } = await command
      if (code !== 0 || err !== '') throw new Error(`the exit status is ${code}: ${out}${err}`)
      return out
    }

    // This is the hub's first request, so its CRDs do not exist yet.
    t.match(await done(joinAs('main', main, '--label region=eu')), /main .* has joined/)
    const joined = await done(joinAs('us-1', us1, '--label region=us --output json'))
    t.match(JSON.parse(joined), { name: 'us-1', server: /^https:/, version: /keelson/ })
    const through = `--server https://127.0.0.1:${relay.port}`
    await done(joinAs('us-2', us2, `--label region=us ${through}`))
    t.match(await done(joinAs('us-2', us2, through)), /has joined/, 'a join can be repeated')
    t.match(await joinAs('again', us2, through), { code: 1, err: /has already joined as us-2/ })
    t.match(await joinAs('main', us2, through), { code: 1, err: /another cluster has joined as/ })
    for (const { kubeconfig } of [us1, us2]) {
      const noHub = await joinAs('a', main, `--hub-kubeconfig ${kubeconfig}`)
      t.match(noHub, { code: 1, err: /is not a federation hub; .* started with --addons/ })
    }

    await kubectl(t, hub, `apply -f ${EXAMPLE}`)
    await runs('6 3 3')
    await kubectl(t, hub, '-n site wait --for=condition=Ready placement/web')
    t.match(await kubectl(t, hub, '-n site get placements'), /True +Placed +12 +12 +main=6,us-1=3/)
    t.match(await kubectl(t, hub, 'get memberclusters'), /us-2 +True +Reachable +v1\.\d+/)
    t.match(await kubectl(t, us2, '-n site get configmap page -o yaml'), 'Hello from America')
    t.match(await federation('status'), { code: 0, out: /12\/12.*main 6\/6, us-1 3\/3, us-2 3\/3/ })
    await t.rejects(
      kubectl(t, us2, '-n site run on-host --image=a --overrides={"spec":{"hostPID":true}}'),
      /violates PodSecurity "baseline/,
    )

    await placeEachKind(t, hub, members)

    const mistake = '[{"op":"replace","path":"/spec/clusters/0/name","value":"mian"}]'
    await kubectl(t, hub, `-n site patch placement web --type=json -p ${mistake}`)
    await kubectl(t, hub, '-n site wait --for=condition=Accepted=False placement/web')
    t.match(await federation('status'), {
      code: 3,
      err: /no member cluster "mian"; the last valid/,
    })
    t.match(await kubectl(t, hub, '-n site get events'), /Warning +UnknownCluster/)
    await runs('6 3 3')
    await kubectl(t, hub, `apply -f ${EXAMPLE}`)
    await kubectl(t, hub, '-n site wait --for=condition=Ready placement/web')

    const relayed = `${us2.kubeconfig}.relayed`
    const direct = readFileSync(us2.kubeconfig, 'utf8')
    writeFileSync(relayed, direct.replace(`:${us2.port}`, `:${relay.port}`))
    relay.cut()
    const silent = federation(`join a --kubeconfig ${relayed}`)
    const movedMs = await runs('8 4 3')
    t.match(await silent, { code: 1, err: /cannot reach the joining cluster at https:/ })
    t.ok(movedMs >= FAILOVER_MS - PROBE_MS, 'a short cut moves nothing')
    const status = await federation('status')
    t.comment(`${status.out}${status.err}`)
    const json = await federation('status --output json')
    t.equal(json.code, 3)
    t.match(JSON.parse(json.out), {
      clusters: [{ ready: true }, { ready: true }, { ready: false, reason: 'Unreachable' }],
      placements: [{ replicas: 12, clusters: [{}, {}, { state: 'Lost', replicas: 0 }] }],
    })
    relay.heal()
    const returnedMs = await runs('6 3 3')
    t.comment(
      `replicas ran elsewhere ${movedMs} ms after the cut (stated: ${FAILOVER_MS + PROBE_MS})`,
    )
    t.comment(`the surplus was gone ${returnedMs} ms after the return`)
    t.match(await kubectl(t, hub, '-n site get events'), /ClusterLost[^]*ClusterReturned/)

    await kubectl(t, us2, '-n site scale deployment web --replicas=1')
    await kubectl(t, us2, '-n site wait --for=jsonpath={.spec.replicas}=3 deployment/web')
    await runs('6 3 3')

    const left = await done(federation('remove us-2 --output json'))
    t.same(JSON.parse(left), { name: 'us-2', keptCopies: false, revoked: true })
    await runs('8 4 0')
    await until("the hub's account and token are gone", async () => {
      const inSystem = { namespace: 'kube-system' }
      const accounts = await us2.world.client.list(ServiceAccount, inSystem)
      const names = [...accounts.items, ...(await hub.world.client.list(Secret, inSystem)).items]
      return names.every(({ metadata }) => !metadata.name.endsWith('us-2'))
    })
    t.equal(await us2.world.client.get(ConfigMap, { namespace: 'site', name: 'page' }), undefined)
    await done(joinAs('us-2', us2, '--label region=us'))
    await runs('6 3 3')

    const uids = (): string[] => members.flatMap(podsOf).map(({ metadata }) => metadata.uid)
    const before = uids()
    await hub.up.stop()
    t.match(await federation('status'), { code: 1, err: /cannot reach the hub/ })
    // Nothing may happen, for as long as the hub would have taken to notice.
    await wait(PROBE_MS)
    t.same(uids(), before, 'the members run on without the hub')
    await kubectl(t, us2, '-n site delete pods --all')
    await runs('6 3 3')

    const replaced = uids()
    await kubectl(t, us2, '-n site delete configmap page')
    await startOurs(t, HUB_FLAGS, hub.dir)
    await until(
      'the hub has restarted and restored the ConfigMap',
      () => us2.world.client.get(ConfigMap, { namespace: 'site', name: 'page' }).then(Boolean),
      WAIT_MS,
    )
    await until('all is ready', async () => (await federation('status')).code === 0, WAIT_MS)
    t.same(uids(), replaced, 'a restart of the hub replaces no pod')
  },
)
