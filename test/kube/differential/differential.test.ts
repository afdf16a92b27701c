// Sends the cases to Keelson, and compares its answers with kube-apiserver's recorded ones.
// Arguments choose files of cases/ by parts of their paths. `--known` also shows known differences.
import { setTimeout as wait } from 'node:timers/promises'
import t, { test, type Test } from 'tap'
import { SILENT_LOG } from '../../../src/base/index.ts'
import { CustomResourceDefinition } from '../../../src/kube/api/generated/apiextensions.ts'
import { FlowSchema } from '../../../src/kube/api/generated/flowcontrol.ts'
import { isDeleting } from '../../../src/kube/api/objects/resource.ts'
import { inMemoryTransport } from '../../../src/kube/apiserver/index.ts'
import { KubeClient } from '../../../src/kube/client/kube-client.ts'
import { bootstrapCluster } from '../../../src/kube/controllers/apiserver/bootstrap.ts'
import { crdFinalizer } from '../../../src/kube/controllers/apiserver/crd-finalizer.ts'
import { flowDefaults } from '../../../src/kube/controllers/apiserver/flow-defaults.ts'
import { realClock, realRandom } from '../../../src/os/index.ts'
import type { JsonObject, JsonValue } from '../../../src/proto/index.ts'
import { startUnloaded } from '../../harness/api/api.ts'
import { promptly } from '../../harness/until.ts'
import { runEach, worldOf } from '../../harness/api/world.ts'
import { ADMIN, Caller } from './caller.ts'
import { compareAnswers, hasNoEffectWarning, type Difference } from './compare.ts'
import { Deltas } from './deltas.ts'
import { withoutLaterChanges } from './later-release.ts'
import { readRecording } from './recording.ts'
import { runCase, setUp, type Exchange, type Server } from './run-case.ts'
import { loadSuites, type LoadedSuite } from './suites.ts'

type Line = readonly [title: string, hash: string, ...deltas: (readonly [string, JsonValue])[]]

const TIMEOUT_MS = 300_000
const SETTLE_MS = 20
const LINES_SHOWN = 8
const CHARACTERS_SHOWN = 600

const words = process.argv.slice(2).filter((word) => word !== '--known')
const showsKnown = process.argv.includes('--known')
const totals = { cases: 0, equal: 0, wording: 0, noEffect: 0, later: 0 }

async function startKeelson(t: Test): Promise<Server> {
  const { caller, load } = await startUnloaded(t)
  await load()
  const client = new KubeClient(caller.client())
  const { signal } = new AbortController()
  await bootstrapCluster(
    { client, clock: realClock, random: realRandom(), log: SILENT_LOG, signal },
    { serviceAddress: '10.0.0.1', networks: ['10.0.0.0/24'], address: undefined, port: 6443 },
  )
  const transport = inMemoryTransport(caller.server, ADMIN)
  // kube-apiserver runs these controllers itself.
  runEach(worldOf(t, caller.client('crd-finalizer')), crdFinalizer)
  runEach(worldOf(t, caller.client('api-priority-and-fairness-config-producer-v1')), flowDefaults)
  await promptly('the last FlowSchema exists', async () => {
    return (await client.get(FlowSchema, { name: 'catch-all' }))?.status.conditions
  })
  const settle = async (): Promise<void> => {
    await wait(SETTLE_MS)
    await promptly('deleted CRDs are gone', async () => {
      return !(await client.list(CustomResourceDefinition)).items.some(isDeleting)
    })
  }
  return { caller: new Caller(transport), settle }
}

/** The differences of the first answer that has any, since later ones mostly repeat them. */
function firstDifferences(
  theirs: readonly JsonObject[],
  ours: readonly Exchange[],
): readonly Difference[] {
  const all = ours.map(({ request, answer }, at) =>
    compareAnswers(theirs[at] ?? {}, answer).map(({ isWording, text }) => {
      return { isWording, text: `${at + 1}. ${request}: ${text}` }
    }),
  )
  const first = all.find((one) => one.some(({ isWording }) => !isWording)) ?? all.flat()
  if (first.length > 0 || theirs.length === ours.length) return first
  return [{ isWording: false, text: `${theirs.length} answers recorded, ${ours.length} given` }]
}

function show(title: string, differences: readonly Difference[]): void {
  const lines = differences.slice(0, LINES_SHOWN).map(({ text }) => text.slice(0, CHARACTERS_SHOWN))
  console.log([title, ...lines].join('\n').replaceAll('\n', '\n#     ').replace(/^/, '# '))
}

/** Returns the titles of the cases that fail. */
async function replay(server: Server, { name, recording, cases }: LoadedSuite): Promise<string[]> {
  const deltas = new Deltas()
  const recorded = new Map(
    readRecording<Line>(recording).map(([title, hash, ...answers]) => {
      return [`${title} ${hash}`, deltas.decode(answers)]
    }),
  )
  const failed: string[] = []
  for (const one of cases) {
    const theirs = recorded.get(`${one.title} ${one.hash}`)
    if (theirs === undefined) throw new Error(`run: node test/record.ts differential ${name}`)
    const ours = await runCase(server, one)
    const differences = firstDifferences(
      theirs.map(withoutLaterChanges),
      ours.map(({ request, answer }) => ({ request, answer: withoutLaterChanges(answer) })),
    )
    const isEqual = differences.length === 0
    totals.cases++
    if (isEqual) totals.equal++
    else if (differences.every(({ isWording }) => isWording)) totals.wording++
    if (isEqual && ours.some(({ answer }) => hasNoEffectWarning(answer))) totals.noEffect++
    if (isEqual && firstDifferences(theirs, ours).length > 0) totals.later++
    const isExpected = isEqual === (one.known === undefined)
    if (!isExpected) failed.push(one.title)
    if (isEqual && !isExpected) show(`${name}: ${one.title}: is equal, but listed as known`, [])
    if (!isEqual && (!isExpected || showsKnown)) show(`${name}: ${one.title}`, differences)
  }
  return failed
}

t.setTimeout(TIMEOUT_MS)

void test(
  "Keelson's API responses match those recorded from kube-apiserver",
  { timeout: TIMEOUT_MS },
  async (t) => {
    const server = await startKeelson(t)
    for (const suite of await loadSuites(words)) {
      const tearDown = await setUp(server, suite.setup)
      const { length } = await replay(server, suite)
      await tearDown()
      const outcome = `${length} of ${suite.cases.length} cases are not as expected`
      t.equal(length, 0, `${suite.name}: ${outcome}`, { diagnostic: false })
    }
    t.comment(`${totals.equal} of ${totals.cases} equal`)
    t.comment(`${totals.wording} of the others differ only in the wording of a message`)
    t.comment(
      `${totals.later} of the equal ones differ by a change that later-release.ts sets aside`,
    )
    t.comment(`${totals.noEffect} of the equal ones also get Keelson's "no effect yet" warning`)
  },
)
