import { setTimeout as wait } from 'node:timers/promises'
import { repeat } from '../timing.ts'
import type { Titled } from '../case.ts'
import type { Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import { cpuMs, idleUsage, untilQuiet } from '../../harness/usage.ts'
import { PAGE, type Form, type PodCalls } from './pod-calls.ts'

const PODS = 3000
const GETS = 2000
const WRITES = 1000
const LISTS = 30
const FIRST_LISTS = 3
const IN_FLIGHT = 16
/** Both control planes go on starting after they are ready. */
const SETTLE_MS = 20_000
const IDLE_MS = 30_000
/** The kernel adds up a thread's CPU time when the thread stops running. */
const ACCOUNTING_MS = 10

/** A running control plane, and the requests to it. */
export interface ApiSubject {
  readonly pids: readonly number[]
  readonly calls: PodCalls
}

/** One case of `npm run bench -- --api`. */
export interface ApiCase extends Titled {
  readonly measure: (subject: ApiSubject) => Promise<Figures>
}

/** Measured first, before there is a node or a pod. */
export const IDLE: ApiCase = {
  ...titled('idle', { idleCpu: ratio(0.25, 0.1), rss: ratio(0.3, 0.2) }),
  measure: async ({ pids }) => {
    await wait(SETTLE_MS)
    return idleUsage(pids, IDLE_MS)
  },
}

/** Creates the pods that all later cases need. */
export const CREATE: ApiCase = {
  ...each('create as JSON', PODS, (to, at) => to.create(at, 'JSON')),
  marks: { cpu: ratio(0.6, 0.25) },
}

/** All cases, in the order in which they run on one control plane. */
export const API_CASES: readonly ApiCase[] = [
  IDLE,
  CREATE,
  each('get as JSON', GETS, (to, at) => to.get(at, 'JSON')),
  each('get as protobuf', GETS, (to, at) => to.get(at, 'protobuf')),
  each('strategic patch', WRITES, (to, at) => to.patch(at)),
  each('server-side apply', WRITES, (to, at) => to.apply(at)),
  ...(['JSON', 'Table', 'protobuf'] as const).flatMap(lists),
  each('create as protobuf', WRITES, (to, at) => to.create(PODS + at, 'protobuf')),
]

function titled(name: string, marks: Titled['marks']): Titled {
  return { name, members: 1, keys: KEYS, marks }
}

/** A case of one request for each of `count` pods. */
function each(
  name: string,
  count: number,
  call: (calls: PodCalls, at: number) => Promise<void>,
): ApiCase {
  return {
    ...titled(name, { cpu: ratio(0.5, 0.25) }),
    measure: async ({ calls, pids }) => {
      const ms = await cpuOf(pids, async () => {
        await repeat(count, IN_FLIGHT, (at) => call(calls, at))
        // Controllers and the scheduler see a write after its response.
        await untilQuiet(pids)
      })
      return { cpu: (ms * 1000) / count }
    },
  }
}

/** The best and the worst case of a server that keeps what it has encoded. */
function lists(form: Form): readonly ApiCase[] {
  const marks = { cpu: ratio({ JSON: 0.5, Table: 0.8, protobuf: 0.4 }[form], 0.2) }
  const ofChanged = form === 'JSON' ? marks : { cpu: ratio(form === 'Table' ? 0.8 : 1, 0.4) }
  const repeated = async ({ calls, pids }: ApiSubject): Promise<Figures> => {
    await calls.list(form)
    const ms = await cpuOf(pids, () => repeat(LISTS, 1, () => calls.list(form)))
    return { cpu: (ms * 1000) / LISTS }
  }
  const first = async ({ calls, pids }: ApiSubject): Promise<Figures> => {
    let ms = 0
    for (let turn = 0; turn < FIRST_LISTS; turn++) {
      await repeat(PAGE, IN_FLIGHT, (at) => calls.patch(at))
      ms += await cpuOf(pids, () => calls.list(form))
    }
    return { cpu: (ms * 1000) / FIRST_LISTS }
  }
  return [
    { ...titled(`list of ${PAGE} as ${form}, repeated`, marks), measure: repeated },
    { ...titled(`list of ${PAGE} as ${form}, all changed`, ofChanged), measure: first },
  ]
}

async function cpuOf(pids: readonly number[], work: () => Promise<void>): Promise<number> {
  await untilQuiet(pids)
  const before = cpuMs(pids)
  await work()
  await wait(ACCOUNTING_MS)
  return cpuMs(pids) - before
}
