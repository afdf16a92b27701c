import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ConfigMap } from '../../../src/kube/api/generated/core.ts'
import { MASTERS } from '../../../src/kube/apiserver/authn/user.ts'
import { kubeconfigText } from '../../../src/kube/control-plane/kubeconfig-text.ts'
import { connectKube } from '../../../src/kube/sdk/index.ts'
import { freePort } from '../../../src/os/index.ts'
import { startCluster, type ClusterOptions } from '../../../src/local/testing/index.ts'
import type { Titled } from '../case.ts'
import type { Progress } from '../compare.ts'
import { withFlags, type Contender } from '../../harness/store/contender.ts'
import { median, type Figures } from '../figures.ts'
import { KEYS } from '../load/loads.ts'
import { ratio } from '../marks.ts'
import { RunningCluster } from '../../harness/store/running-cluster.ts'
import { apiServerCommand } from '../../harness/control-plane/commands.ts'
import type { ClusterBench } from './compare.ts'
import { until } from '../../harness/until.ts'
import { Program } from '../../harness/program.ts'

const WRITE_LIMIT_MS = 120_000
const POLL_MS = 20
const FIRST_OBJECT = { metadata: { namespace: 'default', name: 'first' } }

const shared = { members: 1, keys: KEYS, marks: { serving: ratio(0.3, 0.1) } } as const
const CASES: readonly (Titled & { readonly options: ClusterOptions })[] = [
  { ...shared, name: 'start to the first write', options: {} },
  { ...shared, name: 'the same without controllers', options: { controllers: false } },
]

/** `npm run bench -- --start`. */
export const FIRST_WRITE: ClusterBench = {
  method:
    'From startCluster() to a ConfigMap created over HTTPS. Kubernetes is etcd without fsync and ' +
    'kube-apiserver alone in both cases, and its certificates are made beforehand.',
  cases: CASES,
  measure,
}

async function measure(
  etcd: Contender | undefined,
  rounds: number,
  progress: Progress,
): Promise<readonly Figures[]> {
  const repeat = async (time: () => Promise<number>): Promise<Figures> => {
    const times: number[] = []
    for (let round = 1; round <= rounds; round++) {
      progress(`start ${round} of ${rounds}`)
      times.push(await time())
    }
    return { serving: median(times) }
  }
  const upstream = etcd && (await repeat(() => timeUpstream(etcd)))
  const figures: Figures[] = []
  for (const { options } of CASES) figures.push(upstream ?? (await repeat(() => timeOwn(options))))
  return figures
}

async function timeOwn(options: ClusterOptions): Promise<number> {
  const begin = performance.now()
  const { kubeconfig, stop } = await startCluster(options)
  try {
    await (await connectKube({ kubeconfig })).create(ConfigMap, FIRST_OBJECT)
    return performance.now() - begin
  } finally {
    await stop()
  }
}

/** Starts etcd and then kube-apiserver, as envtest does. */
async function timeUpstream(etcd: Contender): Promise<number> {
  const storeBegin = performance.now()
  const store = await RunningCluster.start(withFlags(etcd, ['--unsafe-no-fsync']), 1)
  const storeMs = performance.now() - storeBegin
  const dir = mkdtempSync(join(tmpdir(), 'keelson-start-'))
  try {
    return storeMs + (await timeApiServer(dir, store.members[0]?.url ?? ''))
  } finally {
    await store.stop()
    rmSync(dir, { recursive: true, force: true })
  }
}

async function timeApiServer(dir: string, storeUrl: string): Promise<number> {
  const port = await freePort()
  const keysDir = join(dir, 'keys')
  const kubeconfig = join(dir, 'kubeconfig')
  const admin = { name: 'admin', groups: [MASTERS] }
  writeFileSync(kubeconfig, await kubeconfigText(keysDir, `https://127.0.0.1:${port}`, admin))
  const [command = '', ...args] = await apiServerCommand(
    { dir, keysDir, kubeconfig, port },
    storeUrl,
  )
  const client = await connectKube({ kubeconfig })
  const begin = performance.now()
  const server = new Program(command, args, { logFile: join(dir, 'log') })
  const onExit = (): void => server.signal('SIGKILL')
  process.once('exit', onExit)
  try {
    const write = () =>
      server.livePid() > 0 && client.create(ConfigMap, FIRST_OBJECT).catch(() => false)
    await until(
      () => `kube-apiserver takes a write: ${server.lastLine()}`,
      write,
      WRITE_LIMIT_MS,
      POLL_MS,
    )
    return performance.now() - begin
  } finally {
    process.off('exit', onExit)
    await server.end('SIGKILL')
  }
}
