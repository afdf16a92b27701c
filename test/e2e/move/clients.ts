// What runs across a move. Each `end` returns what its clients noticed that they should not have.
import { spawn } from 'node:child_process'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { setTimeout as wait } from 'node:timers/promises'
import { metricValue, seededRandom } from '../../../src/base/index.ts'
import { fromKey, type Client } from '../../../src/client/index.ts'
import { Deployment } from '../../../src/kube/api/generated/apps.ts'
import { runSimulatedNodes } from '../../../src/kube/node/simulated-nodes.ts'
import { realClock } from '../../../src/os/index.ts'
import { KeyValueHistoryModel, isOk, judgeByRevision } from '../../../src/verify/judge/index.ts'
import { judgeRegisters, judgeWatch } from '../../../src/verify/judge/index.ts'
import type { HistoryEvent, OperationRecord } from '../../../src/verify/judge/index.ts'
import {
  ALL_KEYS,
  runClient,
  tapeClientWatch,
  WatchRecording,
} from '../../../src/verify/workloads/index.ts'
import { eventOf } from '../../../src/verify/workloads/wire-state.ts'
import { until } from '../../harness/until.ts'
import { connectTo } from '../../harness/control-plane/connection.ts'
import type { Stack } from '../../harness/control-plane/stack.ts'
import { buildClient } from '../twin/go-clients.ts'
import type { TestMove } from './test-move.ts'

const WEB = { namespace: 'default', name: 'web' }
const REPLICAS = 20

/** Locks, elections, a writer and a watcher of etcd's Go client. */
export async function startGoClients(
  { allUrls: endpoints, etcd, login }: TestMove,
  signal: AbortSignal,
) {
  const spec = JSON.stringify({ endpoints, tls: etcd.tls, login })
  const child = spawn(await buildClient('move'), [spec], { stdio: ['pipe', 'pipe', 'inherit'] })
  signal.addEventListener('abort', () => child.kill('SIGKILL'))
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]()
  if ((await lines.next()).value !== 'ready') throw new Error('the Go clients did not start')
  return {
    end: async (): Promise<{ faults: string[]; writes: number[] }> => {
      child.stdin.end()
      return JSON.parse((await lines.next()).value ?? '')
    },
  }
}

/** Random operations and two watches, for the judges of linearizability and of watches. */
export function startJudgedClients(
  rig: TestMove,
  version: string,
  seed: number,
  signal: AbortSignal,
) {
  const records: OperationRecord[] = []
  const stopping = new AbortController()
  signal.addEventListener('abort', () => stopping.abort())
  let id = 0
  const context = {
    recorder: (record: OperationRecord) => records.push(record),
    clock: realClock,
    zero: realClock.now(),
    thinkMs: 60,
    sparesEtcd: true,
    nextId: () => ++id,
  }
  const running = [1, 2, 3].map((n) =>
    runClient(n, rig.client(), seededRandom(seed + n), context, stopping.signal),
  )
  // etcd 3.4.23 answers a request for progress out of order with its events. Without progress, only
  // a watch of all keys shows that it has reached the last revision.
  const hasProgress = !version.startsWith('3.4.')
  const progressClock = hasProgress ? realClock : { ...realClock, after: () => ({ cancel() {} }) }
  const spans = {
    'all keys': { key: '\0', end: '\xff' },
    ...(hasProgress && { 'the judged keys': ALL_KEYS }),
  }
  const tapes = Object.entries(spans).map(([name, span]) => {
    return new WatchRecording({ name, span, startRevision: 0, previousAsked: true })
  })
  for (const tape of tapes) void tapeClientWatch(rig.client(), progressClock, tape, signal)
  return {
    end: async (openedAt: number): Promise<readonly string[]> => {
      stopping.abort()
      await Promise.all(running)
      const client = rig.client()
      const { revision } = await client.range('-')
      await until('the watches have all', () =>
        tapes.every((tape) => tape.passed >= revision || tape.error),
      )
      const watches = tapes.map((tape) => structuredClone(tape.record(revision)))
      const events = await readHistory(client, (await client.range('-')).revision)
      const history = new KeyValueHistoryModel(events)
      const violations = [
        ...judgeByRevision(records, events, ({ key }) => !key.startsWith(ALL_KEYS.key)),
        ...judgeRegisters(records).violations,
        ...watches.flatMap((watch) => judgeWatch(watch, history, [])),
      ]
      const sides = new Set(records.filter(isOk).map(({ outcome }) => outcome.revision > openedAt))
      return [
        ...violations.map(({ rule, text }) => `${rule}: ${text}`),
        ...tapes.flatMap(({ error }) => error ?? []),
        ...(sides.size === 2 ? [] : ['the history does not cross the move']),
      ]
    },
  }
}

async function readHistory(client: Client, last: number): Promise<HistoryEvent[]> {
  const events: HistoryEvent[] = []
  for await (const message of client.watch(fromKey('\0'), { startRevision: 1 })) {
    for (const { type, kv } of message.type === 'events' ? message.events : []) {
      // The values of the fill are judged by their hash.
      const value = kv.keyText.startsWith('fill/') ? new Uint8Array() : kv.value
      const { key, createRevision, modRevision, version } = kv
      const { previous: _, ...event } = eventOf(type, {
        key,
        value,
        createRevision,
        modRevision,
        version,
      })
      events.push(event)
    }
    if (message.revision >= last) break
  }
  return events
}

/** One rollout after another, on simulated nodes, by Kubernetes' own control plane. */
export async function startRollouts(stack: Stack, signal: AbortSignal) {
  const { world, transport } = await connectTo(stack.place.kubeconfig, 'move', signal)
  void runSimulatedNodes(world, { names: ['node-1', 'node-2', 'node-3'] })
  const labels = { app: 'web' }
  const templateOf = (n: number) => {
    return { metadata: { labels }, spec: { containers: [{ name: 'app', image: `app:${n}` }] } }
  }
  // A second for each step, so that a rollout is under way at any moment without taking both cores.
  const spec = { replicas: REPLICAS, minReadySeconds: 1, selector: { matchLabels: labels } }
  await world.client.create(Deployment, {
    metadata: WEB,
    spec: { ...spec, template: templateOf(0) },
  })
  const { cache } = world.informers.of(Deployment)
  const untilRolledOut = (n: number) =>
    until(
      `rollout ${n} ends`,
      () =>
        signal.aborted ||
        cache.list().some(({ metadata, spec, status }) => {
          const counts = [status.replicas, status.updatedReplicas, status.availableReplicas]
          const isSeen =
            spec.template.spec.containers[0]?.image === `app:${n}` &&
            status.observedGeneration === metadata.generation
          return isSeen && counts.every((count) => count === REPLICAS)
        }),
      300_000,
    )
  await untilRolledOut(0)
  const countLists = async () => {
    const metrics = await text(
      (await transport({ method: 'GET', path: '/metrics', headers: {}, signal })).body,
    )
    const lists = metrics.match(
      /^.*resource="(pods|replicasets|deployments|nodes)".*verb="LIST".*$/gm,
    )
    return {
      "kube-apiserver's caches": metricValue(
        metrics,
        'apiserver_watch_cache_initializations_total',
      ),
      informers: metricValue(lists?.join('\n') ?? '', 'apiserver_request_total'),
    }
  }
  const before = await countLists()
  let isEnding = false
  const rolling = (async () => {
    for (let n = 1; !isEnding && !signal.aborted; n++) {
      const patched = world.client.patch(Deployment, WEB, { spec: { template: templateOf(n) } })
      await patched.then(
        () => untilRolledOut(n),
        () => wait(100),
      )
    }
  })()
  return {
    end: async (): Promise<readonly string[]> => {
      isEnding = true
      await rolling
      return Object.entries(await countLists()).flatMap(([who, count]) => {
        const more = Number(count) - Number(before[who as keyof typeof before])
        return more === 0 ? [] : `${who} listed again, ${more} times`
      })
    },
  }
}
