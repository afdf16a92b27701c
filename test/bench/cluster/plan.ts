import { execFile } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import type { ChangeImpactPlan } from '../../../src/kube/insight/plan/index.ts'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { Node, Service } from '../../../src/kube/api/generated/core.ts'
import type { Draft } from '../../../src/kube/api/objects/resource.ts'
import { runSimulatedNodes } from '../../../src/kube/node/simulated-nodes.ts'
import type { Progress } from '../compare.ts'
import { commandOf, type Contender } from '../../harness/store/contender.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { atMost } from '../marks.ts'
import type { ClusterBench } from './compare.ts'
import { timeFirstOverview } from './first-overview.ts'
import { launchChromium } from '../../e2e/console/browser/chromium.ts'
import { Stack } from '../../harness/control-plane/stack.ts'
import { untilQuiet } from '../../harness/usage.ts'
import { watchUntil } from '../../harness/control-plane/watch-until.ts'

const ZONES = 10
const NODES_PER_ZONE = 10
const WORKLOADS = 100
const REPLICAS = 30
const MANIFEST = 'web.json'

const CHANGES = [
  { name: 'plan a rollout of 30 pods', args: ['-f', MANIFEST] },
  { name: 'plan a drain', args: ['--drain', 'node-0-0'] },
  { name: 'plan the loss of 10 nodes', args: ['--lose', 'zone=0'] },
] as const

/** `npm run bench -- --plan`. */
export const PLAN: ClusterBench = {
  method:
    'The whole command, on a cluster of 100 simulated nodes and 100 Deployments with 3,000 pods ' +
    "that runs on the same machine. The console's Overview needs Chromium on PATH.",
  cases: [
    ...CHANGES.map(({ name }) => ({ name, marks: { planned: atMost(5) } })),
    { name: 'why -A', marks: { planned: atMost(3) } },
    { name: "the console's first Overview", marks: {} },
  ].map((one) => ({ ...one, members: 1, keys: KEYS })),
  measure: (_, rounds, progress, own) => measure(own, rounds, progress),
}

async function measure(
  own: Contender,
  rounds: number,
  progress: Progress,
): Promise<readonly Figures[]> {
  progress('starting 100 nodes and 3,000 pods')
  const stack = await Stack.start({ keelson: own, controllers: 'keelson' })
  try {
    await fill(stack)
    // The pods' Events are written after the pods are ready.
    await untilQuiet(stack.pids)
    writeFileSync(join(stack.place.dir, MANIFEST), JSON.stringify(deploymentOf('web-0', 2)))
    const figures: Figures[] = []
    for (const { name, args } of CHANGES) {
      const times: number[] = []
      for (let round = 1; round <= rounds; round++) {
        progress(`${name}, round ${round} of ${rounds}`)
        times.push(await timePlan(own, stack, args))
      }
      figures.push({ planned: median(times) })
    }
    // A finding would be an exit status other than 0.
    const surveys: number[] = []
    while (surveys.length < rounds) surveys.push((await timed(own, stack, ['why', '-A'])).seconds)
    progress("the console's first Overview")
    return [...figures, { planned: median(surveys) }, await measureOverview(own, stack, rounds)]
  } finally {
    await stack.stop()
  }
}

async function measureOverview(own: Contender, { place }: Stack, rounds: number): Promise<Figures> {
  const browser = await launchChromium()
  if (browser === undefined) return {}
  try {
    const times: number[] = []
    while (times.length < rounds) {
      times.push(await timeFirstOverview(own, browser, place.kubeconfig, WORKLOADS * REPLICAS))
    }
    return { planned: median(times) }
  } finally {
    await browser.close()
  }
}

async function fill(stack: Stack): Promise<void> {
  const world = await stack.connect('bench')
  const { client, informers } = world
  for (let zone = 0; zone < ZONES; zone++) {
    const names = Array.from({ length: NODES_PER_ZONE }, (_, at) => `node-${zone}-${at}`)
    void runSimulatedNodes(world, { names, labels: { 'topology.kubernetes.io/zone': `${zone}` } })
  }
  const open = (): number =>
    informers
      .of(Node)
      .cache.list()
      .filter(({ spec }) => !spec.taints).length
  await watchUntil(world, Node, () => open() === ZONES * NODES_PER_ZONE)
  for (let at = 0; at < WORKLOADS; at++) {
    const name = `web-${at}`
    const spec = { selector: { app: name }, ports: [{ port: 80 }] }
    await client.create(Service, { metadata: { namespace: 'default', name }, spec })
    await client.create(Deployment, deploymentOf(name, 1))
  }
  const ready = (): number =>
    informers
      .of(Deployment)
      .cache.list()
      .filter(({ status }) => status.readyReplicas === REPLICAS).length
  await watchUntil(world, Deployment, () => ready() === WORKLOADS)
}

function deploymentOf(name: string, version: number): Draft<Deployment> {
  const labels = { app: name }
  const resources = { requests: { cpu: '100m', memory: '128Mi' } }
  const containers = [{ name: 'main', image: `web:${version}`, resources }]
  return {
    apiVersion: Deployment.apiVersion,
    kind: Deployment.kind,
    metadata: { namespace: 'default', name },
    spec: {
      replicas: REPLICAS,
      selector: { matchLabels: labels },
      template: { metadata: { labels }, spec: { containers } },
    },
  }
}

async function timed(own: Contender, { place }: Stack, args: readonly string[]) {
  const flags = ['--kubeconfig', place.kubeconfig, '--output', 'json']
  const [program, ...rest] = commandOf(own, ...args, ...flags)
  const begin = performance.now()
  const { stdout } = await promisify(execFile)(program, rest, { cwd: place.dir })
  return { stdout, seconds: (performance.now() - begin) / 1000 }
}

async function timePlan(own: Contender, stack: Stack, args: readonly string[]): Promise<number> {
  const { stdout, seconds } = await timed(own, stack, ['plan', ...args])
  const { workloads } = JSON.parse(stdout) as ChangeImpactPlan
  const isWhole = workloads.length > 0 && workloads.every(({ ready }) => ready.after === REPLICAS)
  if (!isWhole) throw new Error(`the plan for ${args.join(' ')} does not replace the pods`)
  return seconds
}
