// `status`, `kubectl`, `backup` and `restore` beside a `keelson up`, without flags to find it.
import {
  chownSync,
  copyFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { test } from 'tap'
import { findProgram } from '../../../src/os/index.ts'
import { startUp } from '../../harness/up.ts'
import { startKeelson, temporaryDir } from '../../harness/processes.ts'
import { until } from '../../harness/until.ts'
import { keelson } from '../../harness/run-keelson.ts'
import type { HealthFinding } from '../../../src/base/health/finding.ts'

const PATIENCE_MS = 90_000
const OTHER_CLUSTER = `current-context: prod
contexts: [{ name: prod, context: { cluster: prod } }]
clusters: [{ name: prod, cluster: { server: 'https://127.0.0.1:1' } }]`
const skip = findProgram('kubectl') ? false : 'kubectl is not installed'

void test(
  'admin commands find the cluster in ./data without flags',
  { skip, timeout: 600_000 },
  async (t) => {
    const cwd = temporaryDir(t)
    const run = (line: string, more: NodeJS.ProcessEnv = {}) => {
      const env = { ...process.env, HOME: cwd, KUBECONFIG: '', ...more }
      return keelson(t, line.split(' '), { cwd, env })
    }
    const statusShows = (wanted: RegExp) =>
      until(`${wanted}`, async () => wanted.test((await run('status')).out), PATIENCE_MS)
    const up = await startUp(t, join(cwd, 'data'), ['--runtime=simulated', '--nodes=2'])
    const [endpoint = ''] = up.endpoints
    writeFileSync(join(cwd, 'password'), 'correct horse\n')

    await t.test(
      'status and backup write no Kubernetes objects to a store that has none',
      async (t) => {
        await statusShows(/^ok +quorum +3 of 3 voting members[^]*API has not been used/m)
        t.match(await run('backup'), { code: 2, err: /no backup location/ })
        t.match(await run('backup lst'), { code: 2 })
        t.match(await run('backup --to=saved --volumes'), { code: 2, err: /needs --password-file/ })
        t.match(await run('backup --to=password/x'), { code: 1, err: /--to: / })
        t.match(await run('backup --to=saved'), { code: 0, out: /^saved \/.*\.db\n$/ })
        t.equal(readdirSync(join(cwd, 'saved')).length, 1, 'no keys are saved without a password')
        const keys = await run(`get --endpoints=${endpoint} --prefix /registry/ --output json`)
        t.same(Object.keys(JSON.parse(keys.out)), ['header'])
      },
    )

    await t.test('keelson status keeps the endpoint output of ctl status', async (t) => {
      const own = JSON.parse((await run('-w json status')).out)
      const ofCtl = JSON.parse((await run(`status --endpoints=${endpoint} -w json`)).out)
      t.match(own, { ok: true, members: [{ name: 'm1' }, {}, {}], endpoints: [{ endpoint }] })
      t.same(own.endpoints.map(Object.keys), ofCtl.endpoints.map(Object.keys))
      t.match((await run('status', { ETCDCTL_ENDPOINTS: endpoint })).out, `${endpoint}, `)
    })

    await t.test(
      'admin commands explain a flag or KUBECONFIG that does not fit the cluster',
      async (t) => {
        const { err } = await run('status', { KUBECONFIG: '/of/another/cluster' })
        t.match(err, /^Using the cluster in \S+data\.\n.*ignores \$KUBECONFIG/)
        for (const line of ['settings list', 'machine remove sim-1']) {
          t.match(await run(`${line} --data-dir=data`), { code: 2, err: /belongs to keelson up/ })
        }
        t.match(await run('get a --data-dir=data'), {
          code: 1,
          err: /unknown flag.*\n.*--endpoints/,
        })
        t.match(await run('status --kubeconfig=k'), { code: 1, err: /keelson why -A/ })
        const both = await run('volume list --data-dir=data --kubeconfig=data/kubeconfig')
        t.match(both, { code: 0, err: /takes precedence.*\nthere are no local volumes/ })
        t.match((await run('certificate revocations')).err, /nothing has been revoked/)
        t.match((await run('doctor --for=up')).err, /^Checked this host for keelson up/)
      },
    )

    await t.test('keelson kubectl and keelson why find the kubeconfig in ./data', async (t) => {
      const created = await run('kubectl -n default create configmap kept --from-literal=a=b', {
        KUBECONFIG: '/of/another/cluster',
      })
      t.match(created, { code: 0, out: 'configmap/kept created', err: /^Using \S+kubeconfig/ })
      t.match(await run('kubectl get cm/none -o json'), { code: 1, err: /NotFound/ })
      t.match(await run('kubectl --data-dir=saved get cm'), { code: 1, err: /no cluster in saved/ })
      t.match(await run('kubectl get cm', { PATH: cwd }), { code: 1, err: /not on PATH/ })
      await statusShows(/^ok +nodes +2 of 2 nodes are ready[^]*^ok +certificates/m)
      t.match(await run('why node/sim-1 -o json'), { code: 0, out: /^\{/ })
    })

    await t.test(
      "admin commands refuse to run if ./data and kubectl's context are different clusters",
      async (t) => {
        const ofKubectl = join(cwd, '.kube/config')
        mkdirSync(join(cwd, '.kube'), { recursive: true })
        writeFileSync(ofKubectl, OTHER_CLUSTER)
        await run('kubectl patch cm/kept --patch={"data":{"a":"new"}}')
        const both =
          /pass --data-dir \S+data for the cluster in .*--kubeconfig \S+config for the context prod/
        for (const line of [
          'rewind cm/kept --yes',
          'why',
          'volume list',
          'certificate revoke --user=bob',
        ])
          t.match(await run(line), { code: 2, err: both }, line)
        const dead = { code: 1, err: /the context prod of \S+ \(https:\S+\) does not answer/ }
        t.match(await run('why --context=prod'), dead)
        t.match(await run('volume list', { KUBECONFIG: ofKubectl }), dead)
        t.match(await run('token remove abcdef', { KUBECONFIG: ofKubectl }), {
          code: 1,
          err: /^Using the context prod/,
        })
        t.match(await run('certificate revoke --user=bob --data-dir=data'), {
          code: 0,
          err: /^Using the cluster in \S+data/,
        })
        t.match(await run('rewind cm/kept --yes --data-dir=data'), {
          code: 0,
          err: /^Using the cluster in \S+data \(https:/,
          out: /To undo: .* --kubeconfig \S+data.kubeconfig/,
        })
        t.equal((await run('kubectl get cm/kept -o=jsonpath={.data.a}')).out, 'b')

        copyFileSync(join(cwd, 'data/kubeconfig'), ofKubectl)
        t.match(await run('history cm/kept'), { code: 0 }, 'a copy is the same cluster')
        rmSync(ofKubectl)
        t.match(await run('volume list'), { code: 0 })
        t.match(await run('token remove abcdef', { KUBECONFIG: '/typo' }), { code: 2, err: /typo/ })
        t.match(await run('token remove abcdef --data-dir=typo'), {
          code: 1,
          err: /no cluster in typo/,
        })
        t.match(await run('certificate revocations'), { code: 0, out: /^user, bob/ })
      },
    )

    await t.test(
      'status reports which machine losses the cluster survives, as plan --lose does',
      async (t) => {
        await statusShows(
          /^ok +survives +The cluster would survive the loss of any one machine\.$/m,
        )
        await run('kubectl create deployment web --image=web')
        await statusShows(
          /^ok +survives .* sim-. .* outage until .* every ready pod of deployment default.web\.$/m,
        )
        const { survives } = JSON.parse((await run('status -o json')).out)
        t.match(survives, { anyOneMachine: false, needed: { length: 1 } })
        const plan = await run(`plan --lose=${survives.needed[0].name} -o json`)
        t.match(JSON.parse(plan.out).outages, [{ kind: 'Deployment', name: 'web' }])
        await run('kubectl scale deployment/web --replicas=4')
        await statusShows(/^ok +survives +The cluster would survive the loss of any/m)
      },
    )

    const needsRoot = { skip: process.geteuid?.() === 0 ? false : 'only root gives a folder away' }
    await t.test(
      "another user's ./data is used only if --data-dir names it",
      needsRoot,
      async (t) => {
        chownSync(join(cwd, 'data'), 12_345, 12_345)
        t.match(await run('kubectl get cm/kept'), { code: 1, err: /there is no cluster/ })
        t.match(await run('kubectl --data-dir=data get cm/kept'), { code: 0 })
        chownSync(join(cwd, 'data'), 0, 0)
      },
    )

    await t.test('status fails for a lost member, and names a lost quorum', async (t) => {
      await run('cluster pause m3')
      await run('cluster start')
      await statusShows(/^ok +quorum +3 of 3/m)
      await run('cluster kill m1')
      t.match((await run('doctor --for=up')).out, /The member m1 does not answer/)
      await statusShows(
        /m1 does not answer[^]*2 of 3 voting .* store stops[^]*m2 .* lasting outage: .*quorum/,
      )
      t.equal((await run('status')).code, 1)
      const key = await run('get /registry/configmaps/default/kept --keys-only')
      // Another test may serve etcd's port, and the command then shows both.
      const members = up.endpoints.slice(1).map((url) => new URL(url).host)
      if (key.code === 0) t.match(key.out, /kept/, 'ctl reaches the other members')
      else t.match(key, { code: 128, err: `--endpoints=${members.join()}` })
      await run('cluster kill m2')
      t.match(await run('status'), { code: 1, out: /^failure +quorum[^]*^unknown +nodes/m })
      const { findings } = JSON.parse((await run('status -o json')).out) as {
        findings: HealthFinding[]
      }
      const codes = findings.map(({ check, code }) => `${check} ${code}`)
      t.match(codes.join(), /members MemberSilent,.*quorum QuorumLost,nodes NotChecked/)
      t.match((await run('doctor --for=up')).out, /^unknown +nodes/m)
      t.match(await run('plan --lose=sim-1'), { code: 1, err: /keelson status shows whether/ })
      t.match(await run('why -A', { KUBECONFIG: join(cwd, 'data/kubeconfig') }), {
        code: 3,
        out: /^failure +cluster +The store has no quorum/,
      })
    })

    await t.test('a backup taken without quorum restores the cluster and its CA', async (t) => {
      const [first = ''] = readdirSync(join(cwd, 'saved'))
      const unfinished = first.replace(/-r\d+\..*/, '-r0.db.part')
      writeFileSync(join(cwd, 'saved', unfinished), '')
      const saved = await run('backup --to=saved --password-file=password --no-volumes -o json')
      t.match(saved, { code: 0, err: /no quorum/, out: /"hasKeys":true/ })
      t.ok(readdirSync(join(cwd, 'saved')).includes(unfinished), "a schedule's write may go on")
      const listed = JSON.parse((await run('backup list saved --verify --output=json')).out)
      t.match(listed, [{ status: 'ok' }, { status: 'ok', name: JSON.parse(saved.out).name }])
      await up.program.end('SIGINT')
      t.match(await run('backup --to=saved'), { code: 1, err: /is stopped/ })
      for (const line of ['why', 'machine list']) {
        t.match(await run(line), { code: 1, err: /the cluster in \S+data is stopped/ })
      }
      t.match((await run('status')).err, /^No member of the cluster in \S+data runs/)
      t.match(await run('certificate list'), { code: 0, out: /ca.crt/ })

      const restore = 'restore local saved --data-dir=new --members=1 --json --offline'
      t.match(await run(restore), { code: 1, err: /is encrypted; pass --backup-password-file/ })
      const again = startKeelson(t, `${restore} --password-file=password`.split(' '), { cwd })
      await until('it serves', () => again.stdout.includes('\n'), PATIENCE_MS)
      t.equal((await run('kubectl --data-dir=new get cm/kept -o=jsonpath={.data.a}')).out, 'b')
      const caOf = (dir: string) => readFileSync(join(cwd, dir, 'object-keys/ca.crt'), 'utf8')
      t.equal(caOf('new'), caOf('data'))
    })
  },
)
