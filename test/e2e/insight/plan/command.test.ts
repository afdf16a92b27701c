import { spawnSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { test } from 'tap'
import {
  makePlan,
  planSections,
  type PlanProposedChange,
  type ChangeImpactPlan,
} from '../../../../src/kube/insight/plan/index.ts'
import { Deployment } from '../../../../src/kube/api/generated/apps.ts'
import { Service } from '../../../../src/kube/api/generated/core.ts'
import { httpTransport } from '../../../../src/kube/client/http/http-transport.ts'
import { loadKubeconfig } from '../../../../src/kube/client/kubeconfig/index.ts'
import { parseManifestFile } from '../../../../src/kube/client/manifests/parse.ts'
import type { KubeTransport } from '../../../../src/kube/client/transport.ts'
import { connectKube } from '../../../../src/kube/sdk/index.ts'
import { startCluster } from '../../../../src/local/testing/index.ts'
import { keelson } from '../../../harness/run-keelson.ts'
import { until } from '../../../harness/until.ts'

const deployment = (name: string, replicas: number, pod = '', spec = '', namespace = 'shop') => `---
apiVersion: apps/v1
kind: Deployment
metadata: { name: ${name}, namespace: ${namespace} }
spec:
  replicas: ${replicas}
  ${spec}
  selector: { matchLabels: { app: ${name} } }
  template:
    metadata: { labels: { app: ${name} } }
    spec:
      ${pod}
      containers: [{ name: main, image: '${name}:1', ports: [{ containerPort: 80 }] }]
`
const WEB = deployment(
  'web',
  3,
  'enableServiceLinks: false\n      nodeSelector: { kubernetes.io/os: linux }',
)
const DB = deployment(
  'db',
  1,
  'volumes: [{ name: data, persistentVolumeClaim: { claimName: data } }]',
  'strategy: { type: Recreate }',
)
const SECRET = `---
{ apiVersion: v1, kind: Secret, metadata: { name: key, namespace: shop },
  type: example.com/key, data: { key: aHVudGVyMg== } }
`
const SHOP = `---
{ apiVersion: v1, kind: Namespace, metadata: { name: shop } }
---
apiVersion: v1
kind: PersistentVolume
metadata: { name: disk }
spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /tmp/data },
  storageClassName: '', persistentVolumeReclaimPolicy: Delete }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: data, namespace: shop }
spec: { accessModes: [ReadWriteOnce], storageClassName: '',
  resources: { requests: { storage: 1Gi } } }
---
{ apiVersion: v1, kind: Service, metadata: { name: db, namespace: shop },
  spec: { selector: { app: db }, ports: [{ port: 5432 }] } }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: { name: viewer, namespace: shop }
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: view }
subjects: [{ kind: User, name: viewer }]
${WEB}${DB}${SECRET}`
const CRD = `---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: { name: caches.example.com }
spec:
  group: example.com
  scope: Namespaced
  names: { kind: Cache, plural: caches }
  versions: [{ name: v1, served: true, storage: true,
    schema: { openAPIV3Schema: { type: object } } }]
---
{ apiVersion: example.com/v1, kind: Cache,
  metadata: { name: hot, namespace: shop, finalizers: [example.com/flush] } }
`

const skip = spawnSync('kubectl', ['version', '--client']).status !== 0 && 'kubectl is not on PATH'

await test(
  'keelson plan previews changes without modifying the cluster',
  { skip, timeout: 300_000 },
  async (t) => {
    const cluster = await startCluster({ nodes: 3 })
    t.teardown(() => cluster.stop())
    const env = { ...process.env, ...cluster.env }
    const kubectl = (args: string[], input = '') => {
      const { status, stdout, stderr } = spawnSync('kubectl', args, {
        env,
        input,
        encoding: 'utf8',
      })
      if (status !== 0) throw new Error(stderr)
      return stdout
    }
    const run = (args: string[], input = '') => keelson(t, ['plan', ...args], { env, input })
    const planOf = async (args: string[], input = '') => {
      const { out, err, code } = await run([...args, '-o', 'json'], input)
      if (code !== 0) throw new Error(err)
      return JSON.parse(out) as ChangeImpactPlan
    }
    const transport = httpTransport(await loadKubeconfig({ file: cluster.kubeconfig, env: {} }))
    /** Saves the start of a process. */
    const applying = (text: string, more: PlanProposedChange = {}) =>
      makePlan(transport, {
        apply: parseManifestFile(Buffer.from(text), 'stdin'),
        namespace: 'shop',
        ...more,
      })
    kubectl(['apply', '-f', '-'], SHOP)
    const client = await connectKube({ kubeconfig: cluster.kubeconfig })
    const isUp = ({ spec, status }: Deployment) => status.readyReplicas === spec.replicas
    await until('all is up', async () => (await client.list(Deployment)).items.every(isUp))
    const state = () =>
      kubectl(['get', 'ns,pv,pvc,deploy,pods,secrets,netpol,crd', '-A', '-o', 'yaml'])
    const original = state()

    await t.test('plan reports no change for manifests that are already applied', async (t) => {
      const plan = await applying(SHOP.replace(SECRET, ''))
      t.strictSame(
        plan.steps.filter(({ action }) => action !== 'unchanged'),
        [],
      )
      t.strictSame([plan.workloads, plan.hazards, plan.unknowns], [[], [], []])
    })

    await t.test(
      'plan reports pod restarts for a field that kubectl apply would remove',
      async (t) => {
        const { out } = await run(['-f', '-'], deployment('web', 3))
        t.match(
          out,
          'update deployment shop/web\nPods\n  deployment shop/web: 3 restarted; ready 3 → 3\n',
        )
        t.match(
          out,
          /What this preview cannot know\n {2}The plan assumes that new pods become ready/,
        )
      },
    )

    await t.test('plan --fail-on fails on an outage only if outage is listed', async (t) => {
      const input = DB.replace('db:1', 'db:2')
      const failed = await run(['-f', '-', '--fail-on', 'data-loss,outage', '--markdown'], input)
      t.equal(failed.code, 3)
      t.match(failed.out, '### keelson plan: outage\n')
      t.match(failed.out, '- `service shop/db has no ready pod during the change`')
      t.equal((await run(['-f', '-', '--fail-on', 'data-loss'], input)).code, 0)
    })

    await t.test(
      'plan reports an outage for a Service whose selector matches no pod',
      async (t) => {
        const plan = await applying(SHOP.replace('selector: { app: db }', 'selector: { app: bd }'))
        t.match(plan.outages, [{ kind: 'Service', name: 'db', ready: { before: 1, after: 0 } }])
      },
    )

    await t.test('plan reports an outage for a Service whose targetPort no pod has', async (t) => {
      const plan = await applying(SHOP.replace('port: 5432', 'port: 5432, targetPort: sql'))
      t.match(plan.outages, [{ kind: 'Service', name: 'db' }])
    })

    await t.test(
      'plan reports a pod that cannot start because a ConfigMap key is missing',
      async (t) => {
        const env = (key: string) => `initContainers: [{ name: a, image: a, env: [{ name: A,
        valueFrom: { configMapKeyRef: { name: kube-root-ca.crt, key: ${key} } } }] }]`
        const plan = await applying(
          deployment('a', 1, env('ca.crt')) + deployment('b', 1, env('ca')),
        )
        t.strictSame(
          plan.unstartable.map(({ reason }) => reason),
          ['the ConfigMap kube-root-ca.crt has no key ca'],
        )
        const lines = planSections(plan).flatMap((section) => section.lines)
        t.equal(lines.filter((line) => line.includes('has no key ca')).length, 1, 'it is said once')
      },
    )

    await t.test('plan names unschedulable and unstartable pods with the reason', async (t) => {
      const plan = await applying(
        deployment('gpu', 2, 'nodeSelector: { gpu: a100 }') +
          deployment('lacking', 1, 'volumes: [{ name: a, secret: { secretName: kye } }]') +
          deployment('having', 1, 'volumes: [{ name: a, secret: { secretName: key } }]'),
      )
      t.match(plan.unschedulable, [{ name: 'gpu', pods: 2, reason: /3 node\(s\) didn't match/ }])
      t.strictSame(
        plan.unstartable.map(({ name, reason }) => [name, reason]),
        [['lacking', 'the Secret kye does not exist']],
      )
      t.strictSame(plan.hazards, ['unschedulable', 'blocked', 'broken'])
    })

    await t.test(
      'plan simulates volumes, Jobs and Pod Security admission along with a new namespace',
      async (t) => {
        const volumes = 'volumes: [{ name: a, persistentVolumeClaim: { claimName: a } }]'
        const plan = await applying(`${deployment('a', 1, volumes, '', 'new')}
${deployment('b', 1, 'hostNetwork: true', '', 'new')}
---
{ apiVersion: v1, kind: Namespace,
  metadata: { name: new, labels: { pod-security.kubernetes.io/enforce: baseline } } }
---
{ apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: { name: fast },
  provisioner: example.com/disk, volumeBindingMode: WaitForFirstConsumer }
---
{ apiVersion: v1, kind: PersistentVolumeClaim, metadata: { name: a, namespace: new },
  spec: { accessModes: [ReadWriteOnce], storageClassName: fast,
  resources: { requests: { storage: 1Gi } } } }
---
{ apiVersion: batch/v1, kind: Job, metadata: { name: once, namespace: shop },
  spec: { activeDeadlineSeconds: 60,
  template: { spec: { restartPolicy: Never, containers: [{ name: main, image: once }] } } } }
`)
        t.strictSame(
          plan.workloads.map(({ name, ready }) => [name, ready.after]),
          [
            ['a', 1],
            ['once', 1],
          ],
        )
        t.match(plan.blocks, [
          { name: 'a', by: 'tool', message: /Namespace comes after/ },
          { name: 'b', by: 'tool' },
          { name: 'b', by: 'admission', message: /violates PodSecurity/ },
        ])
        t.match(plan.unknowns.join('\n'), /could not dry-run these.*deployment new\/a/)
      },
    )

    await t.test('plan lists the connections that a NetworkPolicy would block', async (t) => {
      const policy = (spec: string) =>
        `{ apiVersion: networking.k8s.io/v1, kind: NetworkPolicy, metadata: { name: p, namespace: shop },
  spec: ${spec} }`
      const cuts = async (spec: string) =>
        (await applying(policy(spec))).cuts.map(
          ({ to, port, from }) =>
            `${from.map(({ name }) => name).join()} > ${to?.name ?? 'dns'} ${port}`,
        )
      t.strictSame(
        await cuts(
          '{ podSelector: { matchLabels: { app: db } }, ingress: [{ ports: [{ port: 80 }] }] }',
        ),
        ['web > db 5432/TCP'],
      )
      t.strictSame(
        await cuts(
          '{ podSelector: {}, policyTypes: [Egress], egress: [{ to: [{ podSelector: {} }] }] }',
        ),
        ['db,web > dns 53/UDP'],
      )
    })

    await t.test('plan --drain names the PodDisruptionBudget that blocks the drain', async (t) => {
      const node = kubectl([
        'get',
        'pods',
        '-n',
        'shop',
        '-l',
        'app=db',
        '-o',
        'jsonpath={.items[0].spec.nodeName}',
      ])
      const budget = `{ apiVersion: policy/v1, kind: PodDisruptionBudget,
  metadata: { name: one, namespace: shop },
      spec: { minAvailable: 1, selector: { matchLabels: { app: db } } } }`
      const plan = await planOf(['-f', '-', '--drain', `node/${node}`], budget)
      t.match(plan.blocks, [
        { name: 'db', by: 'budget', message: /disruption budget one needs 1 healthy/ },
      ])
      t.equal(plan.nodes.find(({ name }) => name === node)?.after, undefined)
    })

    await t.test(
      'plan reports data loss for the deletion of a namespace with a claim',
      async (t) => {
        const { out, code } = await run(['--delete', 'ns/shop', '--fail-on', 'data-loss'])
        t.equal(code, 3)
        t.match(out, 'persistentvolumeclaim shop/data (volume disk) is deleted with its data')
        t.match(out, 'secret shop/key')
        t.notMatch(out, 'Outages')
      },
    )

    await t.test('plan shows the controller loop of a change that never converges', async (t) => {
      const node = kubectl(['get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}'])
      const taint = `{ apiVersion: v1, kind: Node, metadata: { name: ${node} },
  spec: { taints: [{ key: a, effect: NoExecute }] } }\n`
      const plan = await applying(taint + deployment('pinned', 1, `nodeName: ${node}`))
      t.match(
        plan.loop,
        `deployment shop/pinned creates a pod on ${node}, the pod is deleted (Taint manager`,
      )
      t.ok(plan.hazards.includes('unsettled'))
    })

    await t.test(
      'plan works for a user who can view only one namespace, and says what it cannot see',
      async (t) => {
        const kubeconfig = `${t.testdir()}/viewer`
        const config = JSON.parse(kubectl(['config', 'view', '--raw', '-o', 'json'])) as {
          users: [{ user: { as?: string } }]
        }
        config.users[0].user.as = 'viewer'
        writeFileSync(kubeconfig, JSON.stringify(config))
        const plan = await planOf(
          ['-f', '-', '--kubeconfig', kubeconfig],
          WEB.replace('web:1', 'web:2'),
        )
        t.match(plan.workloads, [{ name: 'web', restarted: 3, ready: { after: 3 } }])
        t.equal(plan.workloads.length, 1)
        t.strictSame(plan.findings, [])
        t.match(plan.unknowns.join('\n'), /You lack permission to list these.*nodes/)
        t.match(plan.undecided, [{ hazard: 'unschedulable' }])
        const checking = (hazards: string) =>
          run(
            ['-f', '-', '--kubeconfig', kubeconfig, '--fail-on', hazards],
            WEB.replace('web:1', 'web:2'),
          )
        t.equal((await checking('outage,data-loss')).code, 0)
        t.match(await checking('unschedulable'), {
          code: 1,
          err: /without the right to list nodes/,
        })
        kubectl([
          'create',
          'role',
          'few',
          '-n',
          'shop',
          '--verb=list',
          '--resource=pods,deployments,services',
        ])
        kubectl(['create', 'rolebinding', 'few', '-n', 'shop', '--role=few', '--user=few'])
        config.users[0].user.as = 'few'
        writeFileSync(kubeconfig, JSON.stringify(config))
        t.match(await checking('outage'), { code: 1, err: /without the right to list replicasets/ })
        t.match(await run(['--drain', 'a', '-n', 'shop', '--kubeconfig', kubeconfig]), {
          code: 1,
          err: /needs permission to list nodes/,
        })
      },
    )

    await t.test('plan never fetches the value of a Secret', async (t) => {
      let seen = ''
      const tapped: KubeTransport = async (request) => {
        const response = await transport(request)
        const chunks = []
        for await (const chunk of response.body) chunks.push(chunk)
        seen += Buffer.concat(chunks).toString()
        return {
          ...response,
          body: (async function* () {
            yield* chunks
          })(),
        }
      }
      const plan = await makePlan(tapped, {
        apply: parseManifestFile(Buffer.from(SECRET), 'secret'),
      })
      t.match(plan.steps, [{ action: 'update', kind: 'Secret' }])
      t.strictSame(plan.unknowns, [])
      t.match(seen, '"cells":["key"')
      t.notMatch(seen, 'aHVudGVyMg')
    })

    await t.test(
      'plan fails on an unknown kind, after it prints the plan for the other objects',
      async (t) => {
        const unknown = '{ apiVersion: a.b/v1, kind: C, metadata: { name: d } }\n'
        const { code, out, err } = await run(['-f', '-'], unknown + deployment('later', 1))
        t.equal(code, 1)
        t.match(out, /c default\/d: there is no kind C in a.b\/v1; is its CRD installed/)
        t.match(out, 'create deployment shop/later')
        t.match(err, 'the cluster refuses c default/d')
      },
    )

    await t.test('plan rejects invalid manifests and flags with a clear error', async (t) => {
      const cases: [string[], string, number, RegExp][] = [
        [
          ['-f', '-'],
          WEB.replace('replicas: 3', 'replicas: -1'),
          1,
          /stdin: Deployment.apps "web" is invalid: spec.replicas/,
        ],
        [['-f', '-'], WEB.replace('replicas', 'replikas'), 1, /replikas/],
        [['-f', '-'], deployment('a', 1, '', '', 'absent'), 1, /namespaces "absent" not found/],
        [['-f', '-'], deployment('a', 1_000_000), 1, /at most 10,000 new pods/],
        [['-f', '-'], deployment('a', 1, '', '', "'shop/pods/x?a#'"), 1, /malformed namespace/],
        [['-f', '-'], WEB.replace('apps/v1', "'apps/v1#'"), 1, /malformed apiVersion/],
        [['-f', '-'], '', 1, /stdin has no objects/],
        [['--delete', 'deploy/absent'], '', 1, /"absent" not found in the namespace default/],
        [['-f', 'absent.yaml'], '', 1, /absent.yaml does not exist/],
        [['--drain', 'absent'], '', 2, /there is no node absent; the nodes are /],
        [['--lose', 'zone=absent'], '', 2, /no node has the label/],
        [['--drain', 'a', '--fail-on', 'fire'], '', 2, /want some of outage/],
        [[], '', 2, /name a change/],
      ]
      for (const [args, input, code, err] of cases)
        t.match(await run(args, input), { code, err, out: /^$/ }, err.source)
    })

    t.equal(state(), original, 'the cluster is as it was')

    await t.test(
      "plan removes fields as kubectl apply does, and ignores Helm's ownership annotations",
      async (t) => {
        const saved = deployment('saved', 1, 'enableServiceLinks: false')
        kubectl(['create', '--save-config', '-f', '-'], saved)
        t.match((await applying(deployment('saved', 1))).workloads, [
          { name: 'saved', restarted: 1 },
        ])
        const chart = deployment('chart', 1)
        const records =
          'annotations: { meta.helm.sh/release-name: a, meta.helm.sh/release-namespace: shop }'
        kubectl(
          ['create', '--field-manager=helm', '-f', '-'],
          chart.replace('name: chart,', `name: chart, ${records},`),
        )
        t.match((await applying(chart)).steps, [{ action: 'unchanged' }])
      },
    )

    await t.test(
      "plan reports data loss when a Released volume's reclaim policy becomes Delete",
      async (t) => {
        const volume = (policy: string) => `---
{ apiVersion: v1, kind: PersistentVolume, metadata: { name: old },
  spec: { capacity: { storage: 1Gi }, accessModes: [ReadWriteOnce], hostPath: { path: /tmp/old },
    claimRef: { namespace: shop, name: gone, uid: gone },
  persistentVolumeReclaimPolicy: ${policy} } }`
        kubectl(['apply', '-f', '-'], volume('Retain'))
        kubectl(['wait', 'pv/old', '--for=jsonpath={.status.phase}=Released'])
        t.strictSame((await applying(volume('Delete'))).hazards, ['data-loss'])
      },
    )

    await t.test(
      'plan predicts that the next apply removes a field that rewind restored',
      async (t) => {
        kubectl(['apply', '-f', '-'], deployment('back', 1, 'enableServiceLinks: false'))
        kubectl(['apply', '-f', '-'], deployment('back', 1))
        t.equal(
          (await keelson(t, ['rewind', 'deploy/back', '-n', 'shop', '--yes'], { env })).code,
          0,
        )
        t.match((await applying(deployment('back', 1))).workloads, [{ name: 'back', restarted: 1 }])
      },
    )

    await t.test(
      'plan warns when a deleted Secret is in use, or a lost node holds a local volume',
      async (t) => {
        const node = kubectl(['get', 'nodes', '-o', 'jsonpath={.items[0].metadata.name}'])
        kubectl(
          ['apply', '-f', '-'],
          `---
apiVersion: v1
kind: PersistentVolume
metadata: { name: local }
spec:
  capacity: { storage: 1Gi }
  accessModes: [ReadWriteOnce]
  local: { path: /tmp/local }
  nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions: [
    { key: kubernetes.io/hostname, operator: In, values: [${node}] }] }] } }
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: { name: local, namespace: shop }
spec: { accessModes: [ReadWriteOnce], storageClassName: '', volumeName: local,
  resources: { requests: { storage: 1Gi } } }
${deployment('user', 1, 'volumes: [{ name: a, secret: { secretName: key } }]')}`,
        )
        t.match((await planOf(['--delete', 'secret/key', '-n', 'shop'])).unstartable, [
          { name: 'user', reason: 'could not start again without the Secret key' },
        ])
        t.match((await planOf(['--lose', node])).data, [{ name: 'local', fate: 'stranded' }])
        t.strictSame((await planOf(['--drain', node])).data, [])
      },
    )

    await t.test(
      'plan simulates custom resources, and says that operators are not simulated',
      async (t) => {
        const creation = await applying(CRD)
        t.match(creation.steps, [{ action: 'create' }, { action: 'create', kind: 'Cache' }])
        t.match(creation.blocks, [{ kind: 'Cache', by: 'tool', message: /no matches for kind/ }])
        await cluster.apply(CRD)
        const plan = await planOf(['--delete', 'crd/caches.example.com'])
        t.match(plan.deleted, [
          { kind: 'CustomResourceDefinition' },
          { kind: 'Cache', name: 'hot' },
        ])
        t.match(plan.unknowns, [/No operator is simulated.*cache shop\/hot/, /example.com\/flush/])
      },
    )

    const textOf = (plan: ChangeImpactPlan) =>
      planSections(plan)
        .flatMap(({ lines }) => lines)
        .join('\n')
    const object = (type: string, metadata: string, rest = '') =>
      `---\n{ apiVersion: ${type.replace(' ', ', kind: ')}, metadata: { ${metadata} }, ${rest} }\n`
    const rendered = (text: string) =>
      text.replaceAll('---\n', '---\n# Source: s/templates/all.yaml\n')

    await t.test(
      'plan shows that a Helm upgrade deletes objects that the chart no longer has',
      async (t) => {
        const maps = ['stays', 'kept'].map((name) => object('v1 ConfigMap', `name: ${name}`))
        const inShop = (line: string) => kubectl(['-n', 'shop', ...line.split(' ')], maps.join(''))
        const all = 'cm/stays cm/kept pvc/data secret/key'
        inShop('create -f -')
        inShop(`annotate ${all} meta.helm.sh/release-name=s meta.helm.sh/release-namespace=shop`)
        inShop(`label ${all} app.kubernetes.io/managed-by=Helm app.kubernetes.io/instance=s`)
        inShop('annotate cm/kept helm.sh/resource-policy=keep')
        const chart = rendered(maps[0] ?? '')
        const { out, code } = await run(['-n', 'shop', '-f', '-', '--fail-on', 'data-loss'], chart)
        t.equal(code, 3)
        t.strictSame(out.match(/(?<=^ {2}delete ).*/gm), [
          'persistentvolumeclaim shop/data',
          'secret shop/key',
        ])
        const part = await applying(chart + rendered(WEB), { isPartial: true })
        t.strictSame(part.deleted, [])
        t.match(part.blocks, [{ name: 'web', message: /does not belong to this release/ }])
        t.match(textOf(await applying(maps.join(''))), 'release shop/s, pass --release')
        const renamed = object(
          'v1 ConfigMap',
          'name: new, labels: { app.kubernetes.io/instance: s }',
        )
        t.equal((await applying(rendered(renamed))).deleted.length, 3, 'a label tells the release')
        t.equal((await applying(renamed, { release: 's' })).deleted.length, 3, 'or the flag')
        await t.rejects(applying(renamed, { release: 'typo' }), /these objects belong to shop\/s/)
      },
    )

    await t.test(
      'plan of a Helm upgrade warns if it cannot list Secrets that the upgrade may delete',
      async (t) => {
        const access = await loadKubeconfig({ file: cluster.kubeconfig, env: {} })
        const viewer = httpTransport({ ...access, headers: { 'impersonate-user': 'viewer' } })
        const upgrade = (text: string) =>
          makePlan(viewer, {
            apply: parseManifestFile(Buffer.from(rendered(text)), 'stdin'),
            namespace: 'shop',
          })
        const map = object('v1 ConfigMap', 'name: stays')
        const plan = await upgrade(map)
        t.match(textOf(plan), /Pods need these.*may delete: secret shop\/key\./)
        t.match(textOf(plan), /^blocked: you may not list secrets$/m)
        t.notMatch(textOf(await upgrade(map + SECRET)), /^blocked/m, 'not for one that stays')
      },
    )

    await t.test('plan reports that existing objects block a first Helm install', async (t) => {
      const own = object('v1 ConfigMap', 'name: own') + object('v1 Secret', 'name: own')
      kubectl(['create', '-n', 'shop', '-f', '-'], own)
      t.strictSame(
        (await applying(rendered(own))).blocks.map(({ kind, by }) => `${kind} ${by}`),
        ['ConfigMap tool', 'Secret tool'],
      )
      kubectl(['label', '-n', 'shop', 'cm/own', 'helm.sh/chart=own-1.0.0'])
      const plan = await applying(rendered(own))
      t.strictSame(plan.blocks, [], 'unless another tool applies the chart')
      t.match(textOf(plan), 'Helm itself would refuse configmap shop/own, secret shop/own')
    })

    await t.test('plan warns about a probe on a port that the pod does not declare', async (t) => {
      const probing = (port: string, image = 'probed:1') =>
        deployment('probed', 1).replace(
          "'probed:1',",
          `'${image}', readinessProbe: { tcpSocket: { port: ${port} } },`,
        )
      const named = await applying(probing('http'))
      t.match(named.unstartable, [{ name: 'probed', reason: /readiness probe .* port "http"/ }])
      t.ok(named.hazards.includes('blocked'))
      const doubt = /uses port \d+, which the pod does not declare/
      t.match(textOf(await applying(probing('81'))), doubt)
      t.notMatch(textOf(await applying(probing('80'))), doubt)
      kubectl(['apply', '-f', '-'], probing('81'))
      kubectl(['rollout', 'status', '-n', 'shop', 'deploy/probed'])
      t.notMatch(textOf(await applying(probing('81', 'probed:2'))), doubt, 'it is known to answer')
    })

    await t.test(
      'plan predicts that pods keep a serviceAccountName that the manifest has dropped',
      async (t) => {
        kubectl(['apply', '-f', '-'], deployment('named', 0, 'serviceAccountName: gone'))
        t.match((await applying(deployment('named', 1))).blocks, [{ message: /"gone" not found/ }])
      },
    )

    await t.test('plan recreates Helm hooks in their phase, and skips test hooks', async (t) => {
      const job = (name: string, events: string, more = '') =>
        object(
          'batch/v1 Job',
          `${name}, annotations: { helm.sh/hook: '${events}' }`,
          `spec: { template: { spec: { restartPolicy: Never,
        containers: [{ name: a, image: a, ${more} }] } } }`,
        )
      kubectl(['create', '-n', 'shop', '-f', '-'], job('name: migrate', 'pre-install'))
      const needy = 'envFrom: [{ configMapRef: { name: late } }]'
      const plan = await applying(
        rendered(
          [
            object('v1 ConfigMap', 'name: late'),
            job('name: migrate', 'post-install,post-upgrade', needy),
            job('generateName: early-', 'pre-install', needy),
            job('name: check', 'test'),
          ].join(''),
        ),
      )
      t.strictSame(
        plan.steps.map(({ action, name }) => `${action} ${name}`),
        ['hook early-xxxxx', 'create late', 'hook migrate'],
      )
      t.strictSame(
        plan.blocks.map(({ message }) => message),
        ['Helm would wait for this hook, which never finishes: the ConfigMap late does not exist'],
      )
      t.strictSame(plan.deleted, [])
    })

    await t.test(
      "plan reads concatenated JSON objects, and creates a new Helm release's namespace",
      async (t) => {
        const metadata = { name: 'a', annotations: { text: '"}{\\' } }
        const stream = ['ConfigMap', 'Endpoints'].map((kind) =>
          JSON.stringify({ apiVersion: 'v1', kind, metadata }, null, 2),
        )
        const namespace = 'fresh'
        await t.rejects(
          applying(stream.join('\n'), { namespace }),
          /fresh does not exist.*check -n/,
        )
        const plan = await applying(stream.join('\n'), { namespace, release: 'fresh' })
        t.match(textOf(plan), 'Helm fails unless it gets --create-namespace')
        t.match(textOf(plan), 'create namespace fresh\ncreate configmap fresh/a\ncreate endpoints')
      },
    )

    await t.test(
      'plan reports an outage for a wrong targetPort or a deleted Ingress backend',
      async (t) => {
        const service = (port: number) =>
          object(
            'v1 Service',
            'name: web',
            `spec: { selector: { app: web }, ports: [{ port: 80, targetPort: ${port} }] }`,
          )
        const ingress = object(
          'networking.k8s.io/v1 Ingress',
          'name: web',
          'spec: { defaultBackend: { service: { name: web, port: { number: 80 } } } }',
        )
        kubectl(['apply', '-n', 'shop', '-f', '-'], service(80) + ingress)
        const wrong = await applying(service(81))
        t.match(textOf(wrong), 'has the targetPort 81, but its pods declare 80.')
        t.strictSame(wrong.hazards, ['outage', 'broken'])
        const gone = await applying('', {
          remove: [{ resource: Service, namespace: 'shop', name: 'web' }],
        })
        t.match(gone.findings, [{ code: 'ServiceMissing', isOutage: true }])
      },
    )

    await t.test(
      "plan takes a Deployment's replica range from its HorizontalPodAutoscaler",
      async (t) => {
        const scaler = object(
          'autoscaling/v2 HorizontalPodAutoscaler',
          'name: web',
          `spec: { minReplicas: 2, maxReplicas: 9,
      scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: web } }`,
        )
        const plan = await applying(WEB.replace('replicas: 3', '') + scaler)
        t.match(textOf(plan), 'ready 3 → 2 to 9 by its autoscaler, down to 1 on the way')
      },
    )

    const nodes = kubectl(['get', 'nodes', '-o', 'jsonpath={.items[*].metadata.name}']).split(' ')
    const limited = (text: string, limit: string) =>
      text.replace('ports:', `resources: { limits: { ${limit} } }, ports:`)

    await t.test(
      'plan --drain warns that a large pod may not fit if small pods are scheduled first',
      async (t) => {
        // Two nodes with 16 free CPUs take 12 and 5 + 5, unless each gets a 5 first.
        const [full = '', ...empty] = nodes
        kubectl(['cordon', ...empty])
        kubectl(
          ['apply', '-f', '-'],
          limited(deployment('large', 1), 'cpu: 12') + limited(deployment('small', 2), 'cpu: 5'),
        )
        for (const name of ['large', 'small'])
          kubectl(['rollout', 'status', '-n', 'shop', `deploy/${name}`])
        kubectl(['uncordon', ...empty])
        kubectl(
          ['apply', '-f', '-'],
          empty
            .map((name) => limited(deployment(name, 1, `nodeName: ${name}`), 'cpu: 16'))
            .join(''),
        )
        const plan = await applying('', { drain: [full] })
        t.match(textOf(plan), 'deployment shop/large may have no ready pod after the change')
        t.match(textOf(plan), 'deployment shop/large: 1 pod (possibly)')
      },
    )

    await t.test(
      "plan handles a managed cluster's in-tree StorageClass and GPU taint",
      async (t) => {
        kubectl(
          ['create', '-f', '-'],
          [
            object('storage.k8s.io/v1 CSIDriver', 'name: ebs.csi.aws.com', 'spec: {}'),
            object(
              'storage.k8s.io/v1 StorageClass',
              'name: gp2',
              'provisioner: kubernetes.io/aws-ebs, volumeBindingMode: WaitForFirstConsumer',
            ),
            object(
              'v1 Node',
              'name: gpu',
              `spec: { taints: [{ key: nvidia.com/gpu, effect: NoSchedule }] },
        status: { capacity: { pods: 9, nvidia.com/gpu: 1 },
          nodeInfo: { kubeletVersion: v1.33.0-eks-1 },
          conditions: [{ type: Ready, status: 'True' }] }`,
            ),
          ].join(''),
        )
        const claim = object(
          'v1 PersistentVolumeClaim',
          'name: model',
          `spec: { accessModes: [ReadWriteOnce], storageClassName: gp2,
      resources: { requests: { storage: 1Gi } } }`,
        )
        const volumes = 'volumes: [{ name: a, persistentVolumeClaim: { claimName: model } }]'
        const plan = await applying(
          claim + limited(deployment('train', 1, volumes), 'nvidia.com/gpu: 1'),
        )
        t.match(textOf(plan), 'deployment shop/train: 1 created; ready 0 → 1')
        t.strictSame(plan.hazards, [])
      },
    )
  },
)
