// Every pair of delete options, on objects that the first deletion leaves in place.
import { stepsFor, type Cases, type Edits, type Suite } from '../../steps.ts'

const HELD: Edits = { 'metadata.finalizers': ['example.com/hold'] }
const POD_SPEC = { containers: [{ name: 'a', image: 'a' }] }

const configMap = stepsFor({ apiVersion: 'v1', kind: 'ConfigMap' })
const pod = stepsFor({ apiVersion: 'v1', kind: 'Pod', spec: { ...POD_SPEC, nodeName: 'a' } })
const job = stepsFor({
  apiVersion: 'batch/v1',
  kind: 'Job',
  spec: { template: { spec: { ...POD_SPEC, restartPolicy: 'Never' } } },
})
const namespace = stepsFor({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: '$id-other' } })

const POLICIES = {
  'no options': '',
  Background: '?propagationPolicy=Background',
  Foreground: '?propagationPolicy=Foreground',
  Orphan: '?propagationPolicy=Orphan',
}
const GRACE_PERIODS = {
  '0 s': '?gracePeriodSeconds=0',
  '-1 s': '?gracePeriodSeconds=-1',
  '300 s': '?gracePeriodSeconds=300',
  '600 s': '?gracePeriodSeconds=600',
}

function pairs(
  what: string,
  { create, remove, get }: typeof configMap,
  edits: Edits,
  options: Readonly<Record<string, string>>,
): Cases {
  const all = Object.entries(options)
  const cases = all.flatMap(([first, firstQuery]) =>
    all.map(([second, secondQuery]) => [
      `${what}: ${first}, then ${second}`,
      [create(edits), remove(firstQuery), remove(secondQuery), get()],
    ]),
  )
  return Object.fromEntries(cases)
}

export const suite: Suite = {
  cases: {
    ...pairs('ConfigMap', configMap, {}, POLICIES),
    ...pairs('held ConfigMap', configMap, HELD, POLICIES),
    ...pairs('Job', job, {}, POLICIES),
    ...pairs('Namespace', namespace, {}, POLICIES),
    ...pairs('Pod', pod, {}, { ...POLICIES, ...GRACE_PERIODS }),
    ...pairs('held Pod', pod, HELD, { Orphan: POLICIES.Orphan, ...GRACE_PERIODS }),
  },
  known: {
    'Keelson does not warn about the pods of a Job that does not exist': [
      'Job: Background, then no options',
    ],
  },
}
