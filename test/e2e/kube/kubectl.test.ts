import { readFileSync } from 'node:fs'
import { test, type Test } from 'tap'
import { check, sh } from '../store/command-steps.ts'
import { startObjects } from './object-client.ts'
import { verbs } from './kubectl-verbs.ts'
import { findKubectls, type Kubectl } from './kubectls.ts'
import { temporaryDir } from '../../harness/processes.ts'

// What kubectl's users see, of every kubectl there is: those that KUBECTLS names and that on PATH.

const PAGE = new URL('../../../docs/cluster/reference/kubernetes.md', import.meta.url)
const CLAIM = /kubectl 1\.(\d+)[\d., and]+ get kube-apiserver's answers in all (\d+) groups/

async function tryAll(t: Test, { minor, env }: Kubectl): Promise<void> {
  const only = process.env['VERBS']
  for (const [verb, steps] of Object.entries(verbs)) {
    if (only !== undefined && !verb.includes(only)) continue
    await t.test(`the kubectl commands of the group "${verb}" give the expected output`, (t) => {
      for (const one of steps.filter(({ since = 0 }) => since <= minor)) check(t, one, env)
      t.end()
    })
  }
}

test("the docs' count of kubectl test groups is right, and the oldest kubectl runs each", (t) => {
  const page = readFileSync(PAGE, 'utf8').replaceAll('\n', ' ')
  const [, oldest, count] = CLAIM.exec(page) ?? []
  t.equal(Number(count), Object.keys(verbs).length)
  for (const [verb, steps] of Object.entries(verbs)) {
    const hasStep = steps.some(({ since = 0 }) => since <= Number(oldest))
    t.ok(hasStep, verb)
  }
  t.end()
})

void test('every installed kubectl version runs all command groups against the API server', async (t) => {
  const { kubeconfig } = await startObjects(t)
  const kubectls = findKubectls(temporaryDir(t), kubeconfig)
  if (kubectls.length === 0) {
    await t.test(
      'the kubectl commands are skipped because kubectl is not installed',
      { skip: 'none found: install kubernetes-client, or set KUBECTLS' },
      () => undefined,
    )
  }
  for (const kubectl of kubectls) {
    await t.test(
      `kubectl 1.${kubectl.minor} runs all command groups with the expected output`,
      async (t) => {
        const made = sh(
          'kubectl create ns $NS && kubectl config set-context --current --namespace=$NS',
          kubectl.env,
        )
        t.equal(made.status, 0, String(made.stderr))
        await tryAll(t, kubectl)
      },
    )
  }
})
