// Which cluster a command means when no flag names one.
import { test } from 'tap'
import {
  chooseAmong,
  type ClusterTargetCandidates,
  type CommandKubeApiTarget,
} from '../../src/machines/find-cluster/choice.ts'

const pem = (letter: string) =>
  `-----BEGIN CERTIFICATE-----\n${`${letter.repeat(64)}\n`.repeat(3)}-----END CERTIFICATE-----\n`
const context = (url: string, ca: string) => ({
  files: ['/home/config'],
  name: 'c',
  namespace: 'default',
  url,
  ca,
})
const ofDir = (
  kind: 'up' | 'member',
  dir: string,
  url: string,
  ca: string,
): CommandKubeApiTarget => ({
  own: { kind, dir, kubeconfig: `${dir}/kubeconfig`, keysDir: `${dir}/keys` },
  context: context(url, ca),
})

const up = ofDir('up', '/data', 'https://local', pem('u'))
const stopped = { ...up, isStopped: true }
const machine = ofDir('member', '/machine', 'https://member', pem('m') + pem('n'))
const foreign = { context: context('https://far', pem('f')) }
const copy = { context: context('https://virtual', pem('m')) }
const outdated = { context: context('https://local', pem('o')) }
const limited = { context: context('https://local', pem('u')) }
const REFUSES = 'refuses'

type Outcome = CommandKubeApiTarget | undefined | typeof REFUSES
const CASES: readonly [
  string,
  Partial<ClusterTargetCandidates>,
  ofUser: Outcome,
  ofAdministrator: Outcome,
][] = [
  [
    'a command has no target if there is no local cluster and no kubectl context',
    {},
    undefined,
    undefined,
  ],
  [
    "a command targets kubectl's cluster if there is no local cluster",
    { ofKubectl: foreign },
    foreign,
    foreign,
  ],
  [
    'a command targets a stopped keelson up if there is no other cluster',
    { own: [stopped] },
    stopped,
    stopped,
  ],
  [
    "a command refuses to choose between keelson up and kubectl's cluster",
    { own: [up], ofKubectl: foreign },
    REFUSES,
    REFUSES,
  ],
  [
    "a command refuses to choose between keelson up and the machine's cluster",
    { own: [up, machine] },
    REFUSES,
    REFUSES,
  ],
  [
    'a command prefers the cluster of KUBECONFIG to keelson up',
    { own: [up], ofKubectl: foreign, hasVariable: true },
    foreign,
    foreign,
  ],
  [
    'a command uses the user of KUBECONFIG even for the cluster of keelson up',
    { own: [up], ofKubectl: limited, hasVariable: true },
    limited,
    limited,
  ],
  [
    "a command prefers the machine's cluster to a stopped keelson up",
    { own: [stopped, machine] },
    machine,
    machine,
  ],
  [
    "only a non-admin command prefers kubectl's cluster to a stopped keelson up",
    { own: [stopped], ofKubectl: foreign },
    foreign,
    REFUSES,
  ],
  [
    "only a non-admin command uses a copy of the machine's kubeconfig from before a CA rotation",
    { own: [machine], ofKubectl: copy },
    copy,
    machine,
  ],
  [
    "a copy of the machine's kubeconfig does not decide between the machine and keelson up",
    { own: [up, machine], ofKubectl: copy },
    REFUSES,
    REFUSES,
  ],
  [
    'a command ignores a kubeconfig of an earlier keelson up at the same address',
    { own: [up], ofKubectl: outdated },
    up,
    up,
  ],
]

for (const [name, found, ...outcomes] of CASES) {
  void test(name, async (t) => {
    const candidates = { own: [], ofKubectl: undefined, hasVariable: false, ...found }
    for (const [at, outcome] of outcomes.entries()) {
      const choose = () => chooseAmong(candidates, { needsAdministrator: at === 1 })
      if (outcome === REFUSES) t.throws(choose, /pass --data-dir \/data for .*, or --/)
      else t.equal(choose(), outcome)
    }
  })
}

void test("a write command does not fall back from a stopped local cluster to kubectl's cluster", async (t) => {
  const candidates = { own: [stopped], ofKubectl: foreign, hasVariable: false }
  t.throws(() => chooseAmong(candidates, { writes: true }), /more than one cluster/)
})
