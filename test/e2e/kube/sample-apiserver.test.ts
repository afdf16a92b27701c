import { test, type Test } from 'tap'
import { readRecord } from '../../../src/store/process/local-cluster/index.ts'
import { findProgram, freePort } from '../../../src/os/index.ts'
import { check, refused, step, type Step } from '../store/command-steps.ts'
import { buildGo } from '../../harness/go-program.ts'
import { findKubectls } from './kubectls.ts'
import { startObjects, type ObjectPlace } from './object-client.ts'
import { startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'

// Kubernetes' own example of a server that has a part of the API, with a member as its store. Go
// takes minutes to build it the first time.

const skip = findProgram('go') === undefined && 'NOT TRIED: there is no go: run .ci/tools'

/** It asks ours who its callers are and what they may do, as it would in a cluster. */
async function startServer(
  t: Test,
  program: string,
  { dir, kubeconfig }: ObjectPlace,
  port: number,
): Promise<Program> {
  const { members } = await readRecord(dir)
  const server = startProgram(t, program, [
    `--etcd-servers=${members.map(({ client }) => client).join()}`,
    `--secure-port=${port}`,
    '--bind-address=127.0.0.1',
    `--cert-dir=${temporaryDir(t)}`,
    ...['', 'authentication-', 'authorization-'].map((use) => `--${use}kubeconfig=${kubeconfig}`),
  ])
  await server.says('Serving securely')
  return server
}

function apiService(version: string, port: number): string {
  return `
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: ${version}.wardle.example.com}
spec:
  insecureSkipTLSVerify: true
  group: wardle.example.com
  version: ${version}
  groupPriorityMinimum: 1000
  versionPriority: 15
  service: {name: api, namespace: wardle, port: ${port}}`
}

function registration(port: number): string {
  return `apiVersion: v1
kind: Namespace
metadata: {name: wardle}
---
apiVersion: v1
kind: Service
metadata: {name: api, namespace: wardle}
spec: {type: ExternalName, externalName: localhost}${apiService('v1alpha1', port)}${apiService('v1beta1', port)}`
}

/**
 * An object of its, or of ours; `owner` is the kind of what it belongs to, which is called `own`.
 */
function applied(kind: 'Flunder' | 'ConfigMap', name: string, owner = '', rest = ''): string {
  const versions = { Flunder: 'wardle.example.com/v1alpha1', ConfigMap: 'v1' }
  const uid = `$(kubectl get ${owner} own -o jsonpath={.metadata.uid})`
  const of = owner === 'Flunder' ? versions.Flunder : versions.ConfigMap
  const owners = `ownerReferences: [{apiVersion: ${of}, kind: ${owner}, name: own, uid: ${uid}, blockOwnerDeletion: true}]`
  return `kubectl apply -f - <<END
apiVersion: ${versions[kind]}
kind: ${kind}
metadata: {name: ${name}${owner === '' ? '' : `, ${owners}`}}
${rest}
END`
}

function flunder(name: string, reference = 'one'): string {
  return applied('Flunder', name, '', `spec: {reference: ${reference}}`)
}

function gone(what: string): Step {
  return step(`until kubectl get ${what} 2>&1 | grep NotFound; do sleep 0.2; done`, /NotFound/)
}

/** Each part waits for the one before, since kubectl writes a row in several pieces. */
const LABEL_WHILE_WATCHING = `sh -c 'echo $$; exec kubectl get flunders -w --show-labels' | {
  read -r watcher; read -r heading
  read -r row; echo "$row"
  kubectl label flunder one x=y
  read -r row; echo "$row"
  kill "$watcher"
}`

/** What its users do with its objects; each step builds on those before it. */
const steps: readonly Step[] = [
  step('kubectl api-resources --api-group=wardle.example.com', /^flunders +.*true +Flunder$/m),
  step('kubectl explain flunder.spec.reference', /FIELD: +reference +<string>/),
  step(flunder('one'), /one created$/m),
  step(flunder('one'), /one unchanged$/m),
  step(flunder('one', 'two'), /one configured$/m),
  step('kubectl get flunders.v1beta1.wardle.example.com one -o yaml', /flunderReference: two/),
  step('kubectl patch flunder one --type=merge -p \'{"spec":{"reference":"three"}}\'', /patched/),
  step(LABEL_WHILE_WATCHING, /^one .* <none>\n.* labeled\none .* x=y$/m),
  refused(flunder('one').replace('apply', 'create'), /flunders.wardle.example.com "one" already/),
  step('kubectl delete flunder one', /"one" deleted/),
  refused('kubectl get flunder one', /NotFound.*flunders.wardle.example.com "one" not found/),
]

/** What our own controllers do with them: they go with what they belong to, and the other way. */
const cared: readonly Step[] = [
  step('kubectl create configmap own', /created/),
  step(applied('Flunder', 'theirs', 'ConfigMap'), /created/),
  step('kubectl delete configmap own', /deleted/),
  gone('flunder theirs'),
  step(flunder('own'), /created/),
  step(applied('ConfigMap', 'ours', 'Flunder'), /created/),
  step('kubectl delete flunder own', /deleted/),
  gone('configmap ours'),
  step(flunder('own'), /created/),
  step(applied('ConfigMap', 'ours', 'Flunder'), /created/),
  step('kubectl delete flunder own --cascade=foreground', /deleted/, 20),
  refused('kubectl get configmap ours', /NotFound/),
  step(flunder('left'), /created/),
  step('kubectl delete namespace $NS --timeout=30s', /deleted/),
  refused('kubectl get namespace $NS', /NotFound/),
]

void test(
  "the API server aggregates Kubernetes' sample-apiserver and garbage-collects its objects",
  { skip },
  async (t) => {
    const program = await buildGo(t, 'test/e2e/kube/sample-apiserver', 'k8s.io/sample-apiserver')
    const place = await startObjects(t)
    const port = await freePort(0)
    await startServer(t, program, place, port)
    const kubectls = findKubectls(temporaryDir(t), place.kubeconfig)
    t.not(kubectls.length, 0, 'there is a kubectl')
    for (const [at, { minor, env }] of kubectls.entries()) {
      if (at === 0) {
        check(
          t,
          step(`kubectl apply -f - <<'END'\n${registration(port)}\nEND`, /v1beta1.*created/),
          env,
        )
        const wait = 'kubectl wait --for=condition=Available --timeout=30s apiservice'
        check(
          t,
          step(`${wait} v1alpha1.wardle.example.com v1beta1.wardle.example.com`, /v1beta1.*met/),
          env,
        )
      }
      const home = 'kubectl create ns $NS && kubectl config set-context --current --namespace=$NS'
      check(t, step(home, /created/), env)
      await t.test(
        `kubectl 1.${minor} manages the objects of the aggregated API server`,
        async (t) => {
          for (const one of [...steps, ...cared]) check(t, one, env)
          t.end()
        },
      )
    }
  },
)
