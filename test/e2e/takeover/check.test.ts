// `keelson takeover check` away from the machines: on manifests, and on a copy of k3s's folder.
import { join } from 'node:path'
import { test, type Test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { problemsIn, type Outcome } from './shop.ts'

const deployment = (name: string, more: string): string => `
apiVersion: apps/v1
kind: Deployment
metadata: {name: ${name}, namespace: home}
spec:
  selector: {matchLabels: {app: ${name}}}
  template:
    metadata: {labels: {app: ${name}}}
    spec: {containers: [{name: c, image: example.test/app}], ${more}}
`
const CLAIM = `
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {name: notes, namespace: home}
spec:
  storageClassName: local-path
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 1Gi}}
`
const RESTRICTED = `
apiVersion: v1
kind: Namespace
metadata: {name: strict, labels: {pod-security.kubernetes.io/enforce: restricted}}
`
const NOTES = deployment(
  'notes',
  `nodeSelector: {node-role.kubernetes.io/control-plane: "true"}, leftOver: null,
      volumes: [{name: d, persistentVolumeClaim: {claimName: notes}}]`,
)

async function check(t: Test, ...args: readonly string[]): Promise<Outcome & { code: unknown }> {
  const { out, err, code } = await keelson(t, ['takeover', 'check', ...args, '--output=json'])
  if (out === '') throw new Error(err)
  return { ...(JSON.parse(out) as Outcome), code }
}

void test("takeover check passes manifests that rely on k3s's built-in components", async (t) => {
  const dir = t.testdir({
    apps: { 'notes.yaml': `${NOTES}---${CLAIM}`, 'values.yaml': 'replicas: 2\n' },
    '.github': { 'ci.yml': '{{ broken' },
  })
  const outcome = await check(t, '-f', dir)
  t.strictSame([outcome.code, problemsIn(outcome)], [0, []])
  t.match(JSON.stringify(outcome), /1 workload will run.*deployment home\/notes/)
})

void test("takeover check assumes the node of a local volume, and guesses no Service's pods", async (t) => {
  const dir = t.testdir({
    'notes.yaml': `${NOTES}---${CLAIM.replace('local-path', 'manual')}`,
    'volume.yaml': `
apiVersion: v1
kind: PersistentVolume
metadata: {name: notes}
spec:
  storageClassName: manual
  accessModes: [ReadWriteOnce]
  capacity: {storage: 1Gi}
  claimRef: {namespace: home, name: notes}
  local: {path: /mnt/notes}
  nodeAffinity:
    required:
      nodeSelectorTerms:
      - matchExpressions: [{key: kubernetes.io/hostname, operator: In, values: [attic]}]`,
    'service.yaml': `
apiVersion: v1
kind: Service
metadata: {name: old, namespace: home}
spec: {selector: {app: notes-old}, ports: [{port: 80}]}`,
  })
  const outcome = await check(t, '-f', dir)
  t.equal(outcome.code, 0, problemsIn(outcome).join('\n'))
  t.match(problemsIn(outcome).join(), 'your cluster has these: node label kubernetes.io/hostname')
  t.notMatch(JSON.stringify(outcome), /kubectl[^"]* (patch|set selector)/)
})

const NEEDS_KUBECTL = { skip: findProgram('kubectl') ? false : 'NOT TRIED: there is no kubectl' }

void test(
  'takeover check renders kustomize, and lists skipped charts and assumptions',
  NEEDS_KUBECTL,
  async (t) => {
    const more = `nodeSelector: {gpu: "true"}, volumes: [{name: s, secret: {secretName: login}},
      {name: d, persistentVolumeClaim: {claimName: notes}}]`
    const dir = t.testdir({
      base: {
        'kustomization.yaml': 'resources: [app.yaml]\n',
        'app.yaml': `${deployment('app', more)}---${CLAIM.replace('local-path', 'longhorn')}`,
      },
      overlay: {
        'kustomization.yaml':
          'namespace: live\nresources: [../base/]\npatches: [path: more.yaml]\n',
        'more.yaml': deployment('app', '').replace(/spec:[^]*/, 'spec: {replicas: 2}\n'),
      },
      chart: { 'Chart.yaml': 'name: c\n', templates: { 'a.yaml': '{{ if }}' } },
    })
    const outcome = await check(t, '-f', dir)
    t.equal(outcome.code, 0)
    t.match(JSON.stringify(outcome), /1 workload will run.*deployment live\/app/)
    t.strictSame(problemsIn(outcome), [
      'NotChecked: These charts were left out: chart.',
      'NotChecked: The check assumes that your cluster has these: ' +
        'Secret live/login, node label gpu, volumes of the class longhorn.',
    ])
  },
)

void test('takeover check reports each blocking problem in a folder of manifests', async (t) => {
  const dir = t.testdir({
    'windows.yaml': deployment('windows', 'nodeSelector: {kubernetes.io/os: windows}'),
    'root.yaml': `${deployment('root', '').replace('home', 'strict')}---${RESTRICTED}`,
    'old.yaml': 'apiVersion: extensions/v1beta1\nkind: Ingress\nmetadata: {name: old}\n',
    'port.yaml': 'apiVersion: v1\nkind: Service\nmetadata: {name: s}\nspec: {ports: [{port: 0}]}\n',
    'template.yaml': 'a: {{ .Values.a }\n',
    'widget.yaml': 'apiVersion: example.com/v1\nkind: Widget\nmetadata: {name: w}\n',
  })
  const outcome = await check(t, '-f', dir)
  const text = problemsIn(outcome).join('\n')
  t.equal(outcome.code, 1)
  t.match(text, /WorkloadWouldFail: The deployment home\/windows .*node affinity\/selector/)
  t.match(text, /WorkloadWouldFail: The deployment strict\/root would have only 0 of 1/)
  t.match(text, /ObjectRefused: old\.yaml.*no longer has the kind Ingress/)
  t.match(text, /ObjectRefused: port\.yaml.*spec\.ports\[0\]\.port/)
  t.match(text, /template\.yaml/)
  t.match(text, /these kinds were left out: Widget/)
})

void test('takeover check rejects an empty folder or an unreadable k3s database', async (t) => {
  const dir = t.testdir({ empty: {}, k3s: { server: { db: { 'state.db': 'no database' } } } })
  await t.rejects(check(t, '-f', join(dir, 'empty')), /has no objects/)
  await t.rejects(check(t, '--folder', join(dir, 'empty')), /has neither k3s's server\/db nor/)
  await t.rejects(
    check(t, '--folder', join(dir, 'k3s')),
    /state\.db is not a readable database of kine/,
  )
})
