// Manifests for k3s on the real nodes of `keelson up`, without and with `--like k3s`.
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test, type Test } from 'tap'
import type { WhyReport } from '../../../src/kube/insight/why/index.ts'
import { runProgram } from '../../../src/os/index.ts'
import {
  writeLocalImage,
  type HostBuiltTestImage,
} from '../../../src/verify/workloads/local-image.ts'
import { keelson } from '../../harness/run-keelson.ts'
import { IMAGE, kubectlWith, PATIENCE_MS } from '../../harness/contents.ts'
import { PROXY_STAND_IN } from '../addons/proxy-image.ts'
import { needsNodes } from '../../harness/nodes.ts'
import { temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { startUp } from '../../harness/up.ts'
import { K3S_FIXES } from '../pods/why/k3s-fixes.ts'
import * as manifests from './manifests.ts'

const WAIT = `--timeout=${PATIENCE_MS}ms`
const UP_FLAGS = ['--members=1', '--no-console', '--runtime=containerd']

async function start(
  t: Test,
  dir: string,
  flags: readonly string[],
  images: HostBuiltTestImage[] = [],
) {
  const up = await startUp(t, dir, [...UP_FLAGS, ...flags])
  const target = `--kubeconfig=${up.kubeconfig}`
  const kubectl = kubectlWith(t, [target])
  for (const image of images) {
    const file = join(temporaryDir(t), 'image.tar')
    await writeLocalImage(file, image)
    await keelson(t, ['image', 'load', file, `--data-dir=${dir}`])
  }
  await kubectl(`wait -n default serviceaccount/default --for=create ${WAIT}`)
  await kubectl(`wait node --all --for=condition=Ready ${WAIT}`)
  const plan = (text: string) => {
    const file = join(temporaryDir(t), 'change.yaml')
    writeFileSync(file, text)
    return keelson(t, ['plan', target, '-f', file])
  }
  return {
    up,
    target,
    plan,
    kubectl: (line: string, input?: string) => kubectl(`-n default ${line}`, input),
  }
}

void test(
  'plan and why say what k3s manifests need on a cluster without --like k3s',
  await needsNodes('haproxy'),
  async (t) => {
    const images = [{ name: IMAGE }, PROXY_STAND_IN]
    const { up, target, kubectl, plan } = await start(t, temporaryDir(t), [], images)
    const accepted = [
      manifests.ON_SERVERS,
      manifests.RUNTIME_SOCKET,
      manifests.LOCAL_PATH_CLAIM,
      manifests.CLASS_TRAEFIK,
      manifests.WEBSECURE_ONLY,
      manifests.POLICY_ADMITS_TRAEFIK,
    ].join('')

    await t.test(
      'plan gives advice for each k3s-specific manifest, and continues after a rejected one',
      async (t) => {
        const { code, out } = await plan(
          manifests.TRAEFIK_CONFIG +
            manifests.INGRESS_ROUTE +
            manifests.FIXED_CLUSTER_IP +
            accepted,
        )
        t.equal(code, 1)
        for (const line of [
          /HelmChartConfig traefik has no effect.* or create that HelmChart/,
          /ingressroute default\/routed: there is no kind .* install Traefik's chart/,
          /service default\/pinned: .*--service-cluster-ip-range .*--like k3s/,
          /daemonset default\/on-servers: No node matches .* remove that label/,
          /pod default\/paths: .* Mount \/run\/containerd\/containerd.sock instead/,
          /StorageClass local-path does not exist.* a copy of the class standard/,
          /ingress default\/classed: .* set ingressClassName to keelson/,
          /ingress default\/fenced: .* Also admit the pods with keelson.io\/proxy=keelson-ingress/,
        ]) {
          t.match(out, line)
        }
        t.notMatch(out, 'ingress default/secure:')
      },
    )

    await t.test('the fixes that keelson why suggests make the k3s manifests work', async (t) => {
      await kubectl('apply -f -', accepted)
      await kubectl(
        `wait pod/paths pod/classed pod/secure pod/fenced --for=condition=Ready ${WAIT}`,
      )
      const kinds = [...K3S_FIXES, 'setIngressClass', 'allowIngress']
      let fixes: (string | undefined)[] = []
      const hasAll = async (): Promise<boolean> => {
        const { out } = await keelson(t, ['why', '-A', target, '--output=json'])
        const { findings = [] } = JSON.parse(out) as WhyReport
        const faults = findings.filter(({ severity }) => severity !== 'waiting')
        fixes = kinds.map((kind) => faults.find((one) => one.fixKind === kind)?.fix)
        return fixes.every(Boolean)
      }
      await until('why has a fix for each', hasAll, PATIENCE_MS)
      const env = { ...process.env, KUBECONFIG: up.kubeconfig, KUBECACHEDIR: temporaryDir(t) }
      for (const fix of fixes) await runProgram(['sh', '-ec', fix ?? ''], { env })
      await kubectl(`wait pod/paths pod/notes --for=condition=Ready ${WAIT}`)
      await kubectl(`wait daemonset/on-servers --for=jsonpath={.status.numberReady}=1 ${WAIT}`)
      await t.resolves(kubectl('exec paths -- test -S /socket'))
      const proxy = await kubectl(
        '-n kube-system get svc/keelson-ingress -o=jsonpath={..clusterIP}',
      )
      const get = (name: string): Promise<string> =>
        kubectl(
          `exec paths -- timeout 5 wget -qO- --header=Host:${name}.example.com http://${proxy}/`,
        ).catch(String)
      for (const name of ['classed', 'fenced']) {
        await until(`${name} answers`, async () => (await get(name)) === name, PATIENCE_MS)
      }
      t.match(await get('secure'), '404', 'it is not served in plain text')
    })
  },
)

void test(
  "up --like k3s reads k3s's config and runs k3s manifests unchanged",
  await needsNodes(),
  async (t) => {
    const dir = temporaryDir(t)
    const files = temporaryDir(t)
    mkdirSync(join(files, 'manifests'))
    writeFileSync(join(files, 'manifests/app.yaml'), manifests.FIXED_CLUSTER_IP)
    const config = ['disable: traefik', 'node-label: [rack=r1]', 'node-ip: 192.0.2.1']
    writeFileSync(join(files, 'config.yaml'), config.join('\n'))
    const refused = await keelson(t, ['up', `--data-dir=${dir}`, '--disable=traefik'])
    t.match(refused, { code: 2, err: '--disable needs --like k3s' })

    const flags = [
      '--like=k3s',
      `--k3s-config=${files}/config.yaml`,
      `--k3s-manifests=${files}/manifests`,
    ]
    const { up, kubectl, plan } = await start(t, dir, flags, [{ name: IMAGE }])
    t.match(up.program.stderr, 'the setting for --node-ip has no effect on a local cluster')
    const all = manifests.ON_SERVERS + manifests.RUNTIME_SOCKET + manifests.LOCAL_PATH_CLAIM
    const planned = await plan(all + manifests.FIXED_CLUSTER_IP)
    t.equal(planned.code, 0)
    t.notMatch(planned.out, /Would|Blocked/)
    await kubectl('apply -f -', all)
    await kubectl(`wait service/pinned --for=create ${WAIT}`)
    await kubectl(`wait pod/paths pod/notes --for=condition=Ready ${WAIT}`)
    await kubectl(`wait daemonset/on-servers --for=jsonpath={.status.numberReady}=1 ${WAIT}`)
    await t.resolves(kubectl('exec paths -- test -S /socket'))
    t.equal(await kubectl('get nodes -l rack=r1 -o name'), 'node/node-1')

    await keelson(t, ['down', `--data-dir=${dir}`])
    await up.program.exited
    const again = await start(t, dir, [])
    await again.kubectl(`wait pod/paths --for=condition=Ready ${WAIT}`)
    await t.resolves(again.kubectl('exec paths -- test -S /socket'), 'a later run is like k3s too')
    t.equal(await again.kubectl('get ingressclasses,helmcharts -A -o name'), '')
  },
)
