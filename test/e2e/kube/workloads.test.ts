import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { test, type Test } from 'tap'
import { connect } from '../../../src/client/index.ts'
import { readRecord, type UpClusterFile } from '../../../src/store/process/local-cluster/index.ts'
import { readLog } from '../store/log-lines.ts'
import { startKeelson, startProgram, temporaryDir } from '../../harness/processes.ts'
import type { Program } from '../../harness/program.ts'
import { until } from '../../harness/until.ts'
import { startUp } from '../../harness/up.ts'

// What a user does after `keelson up`, with the real kubectl and Helm.

const KILL_LEADER = fileURLToPath(
  new URL('../../../cluster-scripts/kill-leader.sh', import.meta.url),
)
const PATIENCE = '--timeout=150s'

function needs(...programs: readonly string[]): { readonly skip: string | false } {
  const missing = programs.filter((program) => spawnSync(program, ['--help']).status !== 0)
  return { skip: missing.length > 0 && `NOT TRIED: there is no ${missing.join(' and no ')}` }
}

/** A running `keelson up`, and a shell whose kubectl and Helm use it. */
class Up {
  readonly dir: string
  readonly program: Program
  readonly #t: Test

  private constructor(t: Test, dir: string, program: Program) {
    this.#t = t
    this.dir = dir
    this.program = program
  }

  static async start(t: Test, dir: string, ...flags: readonly string[]): Promise<Up> {
    const { program } = await startUp(t, dir, ['--runtime=simulated', ...flags])
    return new Up(t, dir, program)
  }

  get record(): UpClusterFile {
    return JSON.parse(this.program.stdout) as UpClusterFile
  }

  begin(command: string): Program {
    const env = { PATH: process.env['PATH'], HOME: this.dir, KUBECONFIG: `${this.dir}/kubeconfig` }
    return startProgram(this.#t, 'sh', ['-c', command], { env, cwd: this.dir })
  }

  /** Resolves with the output of a command, which must succeed. */
  async run(command: string): Promise<string> {
    return outputOf(this.begin(command), command)
  }

  async keelson(...args: readonly string[]): Promise<void> {
    await outputOf(startKeelson(this.#t, [...args, '--data-dir', this.dir]), args.join(' '))
  }
}

async function outputOf(program: Program, what: string): Promise<string> {
  const { code } = await program.exited
  if (code !== 0) throw new Error(`${what} failed: ${program.stdout}${program.stderr}`)
  return program.stdout.trim()
}

/** The image and node of each pod of `web` that is not being deleted. */
async function podsOf(up: Up): Promise<readonly string[]> {
  const columns = 'D:metadata.deletionTimestamp,I:spec.containers[0].image,N:spec.nodeName'
  const table = await up.run(`kubectl get pods -l app=web -o 'custom-columns=${columns}'`)
  return [...table.matchAll(/^<none> +(\S+) +(\S+)$/gm)].map(
    ([, image, node]) => `${image} ${node}`,
  )
}

void test(
  'rollouts, drains and Helm survive killed members',
  needs('kubectl', 'helm'),
  async (t) => {
    const up = await Up.start(t, temporaryDir(t), '--nodes=2')
    const rolledOut = `kubectl rollout status deployment/web ${PATIENCE}`
    const images = async () => (await podsOf(up)).map((pod) => pod.split(' ')[0])
    const killLeader = () => up.run(`${KILL_LEADER} --data-dir ${up.dir}`)
    t.match(await up.run('kubectl get nodes'), /sim-1 +Ready.*\nsim-2 +Ready/, 'the first request')
    await up.run('kubectl create deployment web --image=nginx --replicas=3')
    t.match(await up.run(rolledOut), 'successfully rolled out')

    // Without a node to run on, a rollout lasts until the test lets it go on.
    await up.run('kubectl cordon sim-1 sim-2 && kubectl set image deployment/web nginx=nginx:2')
    const status = up.begin(rolledOut)
    await status.says('Waiting for deployment')
    await killLeader()
    await up.run('kubectl uncordon sim-1 sim-2')
    t.match(await outputOf(status, 'rollout status'), 'successfully rolled out')
    t.same(await images(), ['nginx:2', 'nginx:2', 'nginx:2'])
    await up.keelson('cluster', 'start', 'all')

    await up.run(`kubectl rollout undo deployment/web && ${rolledOut}`)
    t.match(await up.run(`kubectl drain sim-1 ${PATIENCE}`), 'node/sim-1 drained')
    await up.run(`kubectl wait deployment/web --for=jsonpath={.status.readyReplicas}=3 ${PATIENCE}`)
    t.same(await podsOf(up), ['nginx sim-2', 'nginx sim-2', 'nginx sim-2'])

    await up.run('kubectl cordon sim-2 && helm create chart')
    const install = up.begin(`helm install one chart --wait ${PATIENCE}`)
    await up.run(`kubectl wait --for=create deployment/one-chart ${PATIENCE}`)
    // The worst member to lose: it holds the Leases, and usually has the clients' connections.
    const holds = ({ name }: { readonly name: string }): boolean =>
      readLog(join(up.dir, `${name}.log`)).some(({ msg }) => msg === 'acquired the Lease')
    const holder = (await readRecord(up.dir)).members.find(holds)
    if (holder === undefined) throw new Error('no member has acquired a Lease')
    process.kill(holder.pid, 'SIGKILL')
    await up.run('kubectl uncordon sim-2')
    t.match(await outputOf(install, 'helm install'), 'STATUS: deployed')
  },
)

void test(
  'a second drain waits until another ingress proxy pod is ready',
  needs('kubectl'),
  async (t) => {
    const up = await Up.start(t, temporaryDir(t), '--members=1', '--nodes=2')
    const proxy = 'deployment/keelson-ingress -n kube-system'
    const ready = (count: number) =>
      up.run(`kubectl wait ${proxy} --for=jsonpath={.status.readyReplicas}=${count} ${PATIENCE}`)
    const drain = (node: string) => `kubectl drain ${node} --delete-emptydir-data ${PATIENCE}`
    await up.run('kubectl create ingress web --rule=/=web:80')
    await up.run(`kubectl wait --for=create ${proxy} ${PATIENCE}`)
    await ready(2)
    await up.run(drain('sim-1'))
    await ready(1)

    // The first node is back, but a quota keeps the proxy from getting a pod there.
    await up.run('kubectl create quota none --hard=pods=0 -n kube-system')
    await up.run('kubectl delete pods -n kube-system --field-selector=status.phase=Pending')
    await up.run('kubectl uncordon sim-1')
    const second = up.begin(`${drain('sim-2')} 2>&1`)
    await second.says('disruption budget')
    await up.run('kubectl delete quota none -n kube-system')
    t.match(await outputOf(second, 'the second drain'), 'node/sim-2 drained')
    await ready(1)
    t.match(await up.run(drain('sim-1')), 'node/sim-1 drained', 'the last node is not held back')
  },
)

void test(
  'simulated nodes start on first API use, and a restart with fewer deletes the extra ones',
  needs('kubectl'),
  async (t) => {
    const dir = temporaryDir(t)
    const first = await Up.start(t, dir, '--members=1', '--nodes=3')
    t.match(first.record, { nodes: ['sim-1', 'sim-2', 'sim-3'], runtime: 'simulated' })
    const store = connect({ endpoints: first.record.members.map(({ client }) => client) })
    t.teardown(() => store.close())
    const keys = async (prefix: string) => (await store.getPrefix(prefix)).kvs.length
    t.equal(await keys('/registry/'), 0, 'an unused API has no nodes')
    t.equal(await first.run('kubectl get nodes -o name'), 'node/sim-1\nnode/sim-2\nnode/sim-3')
    // It is named like a node of `up`, but belongs to the user.
    const own = JSON.stringify({ apiVersion: 'v1', kind: 'Node', metadata: { name: 'sim-9' } })
    await first.run(`echo '${own}' | kubectl create -f -`)
    await first.run(`kubectl run lost --image=app --overrides='{"spec":{"nodeName":"sim-3"}}'`)
    t.match(await first.program.end('SIGINT'), { code: 0 })

    const second = await Up.start(t, dir, '--members=1')
    await until('no client is needed', async () => (await keys('/registry/minions/')) <= 2)
    t.equal(await second.run('kubectl get nodes -o name'), 'node/sim-1\nnode/sim-9')
    await second.program.says('sim-3')
    t.equal(second.program.stderr, 'keelson up: deleted the node sim-3 and its pods (1)\n')
    t.equal(await second.run('kubectl get pods -o name'), '')
  },
)

void test(
  'controllers, scheduler and nodes run as separate programs',
  needs('kubectl'),
  async (t) => {
    const flags = ['--members=1', '--nodes=0', '--controllers=', '--no-scheduler']
    const up = await Up.start(t, temporaryDir(t), ...flags)
    await up.run('kubectl create deployment web --image=nginx --replicas=2')
    const parts = [['controllers'], ['scheduler'], ['nodes', '--count=2']].map((args) => {
      return startKeelson(t, ['object', ...args, `--kubeconfig=${up.dir}/kubeconfig`])
    })
    await up.run(`kubectl rollout status deployment/web ${PATIENCE}`)
    t.match(await podsOf(up), [/^nginx node-[12]$/, /^nginx node-[12]$/])
    const leases = 'kubectl -n kube-system get lease kube-controller-manager kube-scheduler'
    const holders = `${leases} -o 'jsonpath={.items[*].spec.holderIdentity}'`
    t.match(await up.run(holders), /^\S+_[\da-f-]{36} \S+_[\da-f-]{36}$/)
    for (const part of parts) t.match(await part.end('SIGTERM'), { code: 0 })
    t.equal(await up.run(holders), '', 'a clean stop releases the Leases')
  },
)
